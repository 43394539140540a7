/// A standalone ZooKeeper has no port for observers, so its files are followed.
#include "server/system/sockets/sockets.hpp"
#include "server/tools/from_zookeeper/takeover/discovery.hpp"
#include "server/tools/from_zookeeper/takeover/log_tail.hpp"
#include "server/tools/from_zookeeper/takeover/old_members.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"
#include "server/tools/from_zookeeper/takeover/source.hpp"

namespace conclave::takeover {

namespace {

using namespace std::chrono_literals;

class file_follower {
public:
    file_follower(source_task& task, const std::stop_token& stop)
        : task_(task), place_(*task.settings.files), stop_(stop) {}

    void run() {
        const maintenance::zookeeper_listing files = list_files(place_);
        check_listing(files);
        if (const auto& addresses = task_.settings.client_addresses; !addresses.empty()) {
            task_.to.post({event::members{standalone_members(addresses.front())}});
        }
        const bool continues_copy = task_.copy && files.logs.front().at <= task_.copy->last.next();
        last_ = continues_copy ? task_.copy->last : zxid{};
        const zxid needed = continues_copy ? last_ : post_snapshot(files);
        log_tail tail{place_, last_};
        post_transactions(tail);
        if (log_end_ < needed) {
            refuse(
                "the transaction log in {} ends at zxid 0x{:x}, before 0x{:x}. Name the zoo.cfg of "
                "the server, so that its dataLogDir is found; if its data was restored or "
                "replaced, discard the copy with --fresh",
                place_.data_directory,
                log_end_.value,
                needed.value
            );
        }
        task_.to.post({event::linked{server_id{1}, last_.in_epoch()}});
        task_.hints.leader = server_id{1};
        while (fence::pause_for(10ms, stop_)) {
            const instant begun = std::chrono::steady_clock::now();
            post_transactions(tail);
            task_.to.post({event::echoed{begun}});
        }
    }

private:
    /// A server that once was a member of an ensemble still has the files with its epochs.
    [[nodiscard]] bool is_said_to_be_standalone() const {
        if (task_.settings.client_addresses.empty()) {
            return false;
        }
        const auto answer = ask_word(task_.settings.client_addresses.front(), "srvr");
        return answer && value_in(*answer, "Mode:") == "standalone";
    }

    void check_listing(const maintenance::zookeeper_listing& files) const {
        if (files.epoch > 0 && !is_said_to_be_standalone()) {
            refuse(
                "{} belongs to a member of an ensemble, whose log also holds transactions that "
                "were never committed. Name the servers of the ensemble instead of the files",
                place_.data_directory
            );
        }
        if (files.logs.empty()) {
            refuse(
                "there is no transaction log of ZooKeeper in {}. Name the zoo.cfg of the server, "
                "so that its dataLogDir is found; a server has no log before its first client",
                fmt::join(files.folders, " or ")
            );
        }
    }

    /// Posts the newest complete snapshot. @return the newest zxid whose effect it contains
    zxid post_snapshot(const maintenance::zookeeper_listing& files) {
        task_.to.post({event::receiving{}});
        for (auto each = files.snapshots.rbegin(); each != files.snapshots.rend(); ++each) {
            auto content = or_refuse(maintenance::open_source(each->path));
            snapshot_census nodes;
            if (read_zookeeper_snapshot(*or_refuse(maintenance::open_source(each->path)), nodes)) {
                last_ = each->at;
                task_.to.post({event::snapshot{
                    each->at, std::move(content), true, nodes.counted(), nodes.sessions()}});
                return nodes.newest_effect();
            }
        }
        refuse(
            "there is no complete snapshot of ZooKeeper in {}. Name the zoo.cfg of the server; for "
            "versions before 3.5.3, stop it and use conclaved import",
            place_.data_directory
        );
    }

    void post_transactions(log_tail& tail) {
        const auto post = [&](const maintenance::zookeeper_transaction& next, auto /*digest*/) {
            log_end_ = next.at;
            if (next.at > last_) {
                last_ = next.at;
                bytes header;
                jute::writer{header}(next);
                task_.to.post({event::committed{header.append(next.body)}});
            }
            while (task_.to.size() > backlog_size_max && fence::pause_for(10ms, stop_)) {
            }
            return !stop_.stop_requested();
        };
        // A read that overlaps a write may see a damaged transaction. Real damage stays.
        if (!tail.read(post) && fence::pause_for(100ms, stop_)) {
            or_refuse(tail.read(post));
        }
    }

    source_task& task_;
    const maintenance::data_place& place_;
    const std::stop_token& stop_;
    zxid last_;    ///< of what was posted
    zxid log_end_; ///< of what was read
};

} // namespace

void follow_files(source_task& task, const std::stop_token& stop) {
    file_follower{task, stop}.run();
}

} // namespace conclave::takeover
