#include "server/etcd_program/data_start.hpp"

#include "server/daemon/etcd_guard.hpp"
#include "server/daemon/import_check.hpp"
#include "server/daemon/replica_settings.hpp"
#include "server/etcd_program/etcd_folder.hpp"
#include "server/etcd_program/first_members.hpp"
#include "server/etcd_program/joining.hpp"
#include "server/etcd_program/member_folder.hpp"
#include "server/etcd_program/private_files.hpp"
#include "server/etcd_program/start_failure.hpp"
#include "server/etcd_program/tls_flags.hpp"
#include "server/tools/from_etcd/first_epoch.hpp"

#include <conclave/log_line.hpp>

#include <cerrno>
#include <fcntl.h>
#include <random>
#include <set>
#include <sys/file.h>

namespace conclave::as_etcd {

namespace {

class data_start {
public:
    data_start(const given_flags& flags, configuration::settings& configured)
        : flags_(flags), configured_(configured) {}

    member_record run() {
        inspect_directory();
        refuse_forgotten_force();
        if (is_removed()) {
            return *record_;
        }
        if (is_settled() && !is_forced()) {
            check_owner(flags_, *record_, folder_.path());
        }
        if (!is_settled() && !etcd_guard::has_database(folder_.path())) {
            static_cast<void>(initial_members(flags_)); // it refuses before any file is written
        }
        prepare_certificates(flags_, configured_);
        if (is_settled() && record_->state == member_state::member && !is_forced() &&
            was_removed(*record_, configured_)) {
            record_->state = member_state::removed;
            keep_record();
            return *record_;
        }
        if (!is_settled()) {
            begin_membership();
        }
        if (is_forced() && has_data_) {
            drop_other_members();
        }
        check_schemes(flags_, *record_);
        keep_record();
        remember_force();
        folder_.guard();
        complete_settings();
        return *record_;
    }

private:
    [[nodiscard]] bool is_forced() const { return flags_.is_on("force-new-cluster"); }

    [[nodiscard]] bool is_removed() const {
        return record_ && record_->state == member_state::removed;
    }

    /// Otherwise the flags decide who this member is.
    [[nodiscard]] bool is_settled() const {
        return record_ && (record_->version != zxid{} || record_->imported != imported_files{} ||
                           record_->state != member_state::member);
    }

    /// The descriptors stay open. The server's own lock comes too late to protect the record.
    void lock_directories() {
        for (const std::string& each : {directory_, configured_.log_directory}) {
            const int opened = locked_.contains(each)
                                   ? -1
                                   : ::open(each.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
            if (opened < 0) {
                continue;
            }
            if (::flock(opened, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
                refuse_start(
                    "the data directory {} is in use by another member; stop that one, or correct "
                    "{}",
                    each,
                    flags_.origin(each == directory_ ? "data-dir" : "wal-dir")
                );
            }
            locked_.insert(each);
        }
    }

    void inspect_directory() {
        configured_.log_directory = folder_.log_directory();
        lock_directories();
        if (std::error_code ignored; std::filesystem::exists(directory_ + "/myid", ignored)) {
            refuse_start(
                "{} has a file myid, so it belongs to a server with a configuration file; start "
                "that one with conclaved, or correct {}",
                directory_,
                flags_.origin("data-dir")
            );
        }
        written_ = folder_.open(joins_);
        configured_.data_directory = folder_.home();
        configured_.log_directory = folder_.log_directory();
        force_mark_ = folder_.home() / "conclave-forced";
        record_ = written_;
        has_data_ = folder_.has_own_data();
        if (const auto bad = find_bad_import(configured_); bad && bad->prevents_start) {
            refuse_start("{}", bad->text);
        }
    }

    void begin_membership() {
        if (etcd_guard::has_database(folder_.path())) {
            folder_.replace_data([this] { record_ = import_etcd_data(flags_, configured_); });
            written_ = record_;
            check_owner(flags_, *record_, folder_.path());
            warn_of_running_cluster(*record_, configured_);
        } else {
            record_ = find_place(flags_, configured_);
            if (joins_ || record_->version != zxid{}) {
                folder_.replace_data([] {}); // the other members supply the data
            } else {
                folder_.check_empty_start();
            }
        }
    }

    /// A flag that was left in a unit would drop the members that have joined since, with the
    /// writes that only they have.
    void refuse_forgotten_force() const {
        if (is_forced() && record_ && record_->members.servers.size() > 1 &&
            std::filesystem::exists(force_mark_)) {
            refuse_start(
                "{} is still set from the last start, and would drop the members that have joined "
                "since; remove it. To force a new cluster again, delete {}",
                flags_.origin("force-new-cluster"),
                force_mark_
            );
        }
    }

    void remember_force() const {
        if (is_forced()) {
            write_private_file(force_mark_, "The last start had --force-new-cluster.\n");
        } else {
            std::filesystem::remove(force_mark_);
        }
    }

    /// The state lasts until the log has the new membership, so a start after a crash finishes
    /// this.
    void drop_other_members() {
        ensemble_server own = record_->members.servers.at(record_->server);
        own.role = server_role::participant;
        record_->members.servers = {{record_->server, std::move(own)}};
        std::random_device source;
        record_->lineage += std::uint64_t{source()} + 1;
        record_->state = member_state::forcing;
    }

    void keep_record() {
        make_private_directory(directory_);
        make_private_directory(configured_.log_directory);
        lock_directories();
        if (record_ != written_) {
            write_record(folder_.home(), *record_);
        }
    }

    void complete_settings() {
        configured_.server = record_->server;
        configured_.members = record_->members;
        configured_.named.mark = {record_->identity().cluster, record_->lineage};
        configured_.database_autocreate = record_->version == zxid{};
        configured_.core.forces_members = record_->state == member_state::forcing;
        if (is_forced() || configured_.core.forces_members) { // the others may have had later terms
            configured_.core.epoch_floor = migration::epoch_by_clock();
        }
        configured_.core.may_begin_empty = !joins_;
        // The first member of a cluster that has grown lists only itself. If it has lost its disk,
        // the others dial it within a second, and it must follow them instead of beginning an empty
        // cluster.
        if (record_->members.servers.size() == 1 && flags_.has("initial-advertise-peer-urls")) {
            configured_.core.empty_start_wait = time_to_be_dialed;
        }
    }

    const given_flags& flags_;
    configuration::settings& configured_;
    const std::string directory_ = configured_.data_directory;
    member_folder folder_{directory_, configured_.log_directory};
    std::string force_mark_;
    const bool joins_ = joins_existing_cluster(flags_);
    std::set<std::string> locked_;
    bool has_data_ = false; ///< of Conclave, from before this start
    std::optional<member_record> written_;
    std::optional<member_record> record_;
};

} // namespace

member_record prepare_start(const given_flags& flags, configuration::settings& configured) {
    try {
        return data_start{flags, configured}.run();
    } catch (const std::filesystem::filesystem_error& problem) {
        if (problem.code() == std::errc::cross_device_link) {
            refuse_start(
                "cannot rename {} to {}, which is on another mount; move it with mv",
                problem.path1().string(),
                problem.path2().string()
            );
        }
        if (problem.code() != std::errc::permission_denied) {
            throw;
        }
        refuse_start(
            "cannot use {}: Permission denied; give the directory to the user of this program with "
            "chown -R, as is needed after a restore by root",
            problem.path1().string()
        );
    }
}

} // namespace conclave::as_etcd
