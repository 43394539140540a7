#include "server/tools/from_etcd/mirror.hpp"

#include "server/tools/from_etcd/etcd_database.hpp"
#include "server/tools/from_etcd/mapped_file.hpp"
#include "server/tools/from_etcd/v2_keys.hpp"

#include <thread>

namespace conclave::migration {

namespace {

constexpr std::chrono::milliseconds poll_interval{50};
constexpr std::chrono::milliseconds retry_interval{500};

} // namespace

mirror::mirror(source_settings from, const maintenance::data_place& into, line_printer print)
    : source_(std::move(from))
    , directory_(into)
    , control_(into.data_directory)
    , print_([this, print = std::move(print)](const std::string& line) {
        if (line != std::exchange(last_line_, line)) {
            print(line);
        }
    }) {}

std::string mirror::run() {
    source_.connect();
    copy_.load_snapshot();
    for (;;) {
        try {
            copy_.resume();
            std::string report = finish(follow());
            control_.answer(report);
            return report;
        } catch (const call_failure& failed) {
            wait_after(failed);
        }
    }
}

finish_mode mirror::follow() {
    for (;; copy_.step(poll_interval)) {
        if (const std::optional<finish_mode> how = control_.take_request()) {
            return *how;
        }
    }
}

void mirror::wait_after(const call_failure& failed) {
    print_(fmt::format("{}; trying again", failed.what()));
    static_cast<void>(control_.take_request()); // whatever it asks for is impossible now
    control_.answer(unexpected{
        fmt::format("{}. The mirror continues: finish it when it follows again", failed.what())});
    std::this_thread::sleep_for(retry_interval);
}

// ---- the switch ----

/// Everything that takes long happens before the writes stop. The copy gets leases and users after
/// the last call, so that it can continue to follow if a call fails.
std::string mirror::finish(finish_mode how) {
    print_("finishing: loading users and leases from a new snapshot");
    const std::optional<std::uint64_t> auth_revision = source_.auth_revision();
    copy_.catch_up(); // the member has applied every acknowledged change then
    const mapped_file file = source_.download(snapshot_path(), [this] { copy_.receive({}); });
    const etcd_database database{file.content()};
    source_.connect(); // the token may have expired
    copy_.catch_up();
    directory_.flush();
    lease_times leases = source_.leases(database.leases());
    copy_.catch_up();
    const bool stops_writes = how == finish_mode::stop_writes;
    try {
        if (stops_writes) {
            source_.stop_writes();
            copy_.catch_up();
            leases = source_.leases(leases);
            if (source_.auth_revision() != auth_revision) {
                throw call_failure{
                    kv::grpc_code::aborted,
                    "etcd's users or roles were changed after the snapshot that has them"};
            }
        } else { // a lease that has just ended may still have keys in the copy
            leases.merge(source_.leases(leases));
        }
        copy_.compare_key_counts();
        key_copy& copy = directory_.keys();
        copy.add_leases(leases);
        database.copy_users(copy);
        if (copy.state().key_count() == 0) {
            copy.note(std::string{no_v3_keys_note});
        }
        copy.note(
            stops_writes
                ? "etcd refuses all writes now. Stop it and start Conclave; to return to "
                  "etcd instead, run etcdctl alarm disarm. The other Conclave servers must "
                  "be empty: with the data of a rehearsal, they would serve that"
                : "etcd still accepts writes, and the copy does not get them. Before the "
                  "real move, remove the folder conclave on all servers that got this copy"
        );
        return "copied " + directory_.finish(secret_origin::random);
    } catch (...) {
        if (stops_writes) {
            try_resume_writes();
        }
        throw;
    }
}

void mirror::try_resume_writes() {
    try {
        source_.connect();
        source_.resume_writes();
    } catch (const std::exception& problem) {
        const std::string sentence = fmt::format(
            "the switch has failed, and etcd may still refuse writes ({}): run etcdctl alarm "
            "disarm",
            problem.what()
        );
        print_(sentence);
        control_.answer(unexpected{sentence});
    }
}

} // namespace conclave::migration
