#include "server/tools/from_etcd/mirror.hpp"

#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "server/tools/from_etcd/etcd_database.hpp"
#include "server/tools/from_etcd/mapped_file.hpp"
#include "server/tools/from_etcd/stored_fields.hpp"
#include "server/tools/from_etcd/v2_keys.hpp"

#include <conclave/text.hpp>

#include <thread>

namespace conclave::migration {

namespace {

using std::chrono::steady_clock;

constexpr std::chrono::milliseconds poll_interval{50};
constexpr std::chrono::milliseconds retry_interval{500};
constexpr std::chrono::seconds check_interval{2};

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
    load_snapshot();
    for (;;) {
        try {
            source_.connect();
            if (needs_snapshot_) {
                load_snapshot();
            }
            std::string report = finish(follow());
            control_.answer(report);
            return report;
        } catch (const call_failure& failed) {
            wait_after(failed);
        }
    }
}

// ---- following ----

void mirror::load_snapshot() {
    print_(fmt::format("loading a snapshot of {}", source_.url()));
    source_.download(snapshot_path(), [] {});
    directory_.clear();
    etcd_database{mapped_file{snapshot_path()}.content()}.copy_keys(directory_.keys());
    std::filesystem::remove(snapshot_path());
    needs_snapshot_ = false;
}

finish_mode mirror::follow() {
    // The watch repeats the last revision: at the next one, a compaction exactly there would go
    // unnoticed, and etcd before 3.5.16 would leave out its deletions.
    watch_ = source_.watch(revision());
    last_current_ = steady_clock::now();
    for (auto check_due = last_current_;; receive(poll_interval)) {
        if (steady_clock::now() >= check_due) {
            check_source();
            check_due = steady_clock::now() + check_interval;
        }
        if (const std::optional<finish_mode> how = control_.take_request()) {
            return *how;
        }
    }
}

/// Reports the lag, notices a watch that is stuck, and repeats the compactions of etcd.
void mirror::check_source() {
    if (revision() >= source_revision_) {
        last_current_ = steady_clock::now();
    }
    watch_->expect_progress(last_current_);
    source_revision_ = source_.revision();
    if (source_revision_ < revision()) {
        needs_snapshot_ = true;
        throw call_failure{kv::grpc_code::aborted, "etcd has gone back to an earlier revision"};
    }
    key_copy& copy = directory_.keys();
    const std::int64_t known = std::max<std::int64_t>(copy.state().compacted(), 1);
    if (const std::int64_t oldest = source_.oldest_revision(known, revision()); oldest > known) {
        copy.compact(oldest);
    }
    print_(fmt::format(
        "following {}: revision {}, {} behind, {} keys",
        source_.url(),
        revision(),
        source_revision_ - revision(),
        copy.state().key_count()
    ));
}

void mirror::wait_after(const call_failure& failed) {
    watch_.reset();
    print_(fmt::format("{}; trying again", failed.what()));
    static_cast<void>(control_.take_request()); // whatever it asks for is impossible now
    control_.answer(unexpected{
        fmt::format("{}. The mirror continues: finish it when it follows again", failed.what())});
    std::this_thread::sleep_for(retry_interval);
}

bool mirror::receive(std::chrono::milliseconds wait) {
    const std::optional<bytes> message = watch_->try_next(wait);
    const auto answer =
        message ? decoded<kv::watch_response>(*message, "an answer of etcd") : kv::watch_response{};
    if (answer.compact_revision != 0) {
        needs_snapshot_ = true;
        throw call_failure{
            kv::grpc_code::aborted, "etcd has compacted revisions that the copy lacks"};
    }
    if (answer.canceled || watch_->has_ended()) {
        const std::string reason = text::without_controls(answer.cancel_reason.value);
        throw call_failure{kv::grpc_code::aborted, "etcd has ended the watch: " + reason};
    }
    const std::int64_t known = revision(); // a message holds whole revisions
    for (const kv::event& each : answer.events) {
        if (each.kv && each.kv->mod_revision > known) {
            directory_.keys().add(each.type, *each.kv);
        }
    }
    return message.has_value();
}

void mirror::catch_up() {
    const auto begun = steady_clock::now();
    for (const std::int64_t wanted = source_.revision(); revision() < wanted;) {
        receive(poll_interval);
        watch_->expect_progress(begun);
    }
}

// ---- the switch ----

/// Everything that takes long happens before the writes stop. The copy gets leases and users after
/// the last call, so that it can continue to follow if a call fails.
std::string mirror::finish(finish_mode how) {
    print_("finishing: loading users and leases from a new snapshot");
    catch_up(); // the member has applied every acknowledged change then
    source_.download(snapshot_path(), [this] { receive({}); });
    const mapped_file file{snapshot_path()};
    const etcd_database database{file.content()};
    source_.connect(); // the token may have expired
    catch_up();
    directory_.flush();
    lease_times leases = source_.leases(database.leases());
    catch_up();
    const bool stops_writes = how == finish_mode::stop_writes;
    try {
        if (stops_writes) {
            source_.stop_writes();
            catch_up();
            leases = source_.leases(leases);
        } else { // a lease that has just ended may still have keys in the copy
            leases.merge(source_.leases(leases));
        }
        compare_key_counts();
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

void mirror::compare_key_counts() {
    const std::int64_t expected = source_.key_count(revision());
    if (const std::int64_t found = directory_.keys().state().key_count(); found != expected) {
        needs_snapshot_ = true;
        throw call_failure{
            kv::grpc_code::aborted,
            fmt::format("etcd has {} keys, but its watch has led to {}", expected, found)};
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
