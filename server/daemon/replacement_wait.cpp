#include "server/daemon/replacement_wait.hpp"

#include "server/core/replica/membership_text.hpp"
#include "server/daemon/network_settings.hpp"
#include "server/daemon/peer_inquiries.hpp"
#include "server/daemon/service_manager.hpp"
#include "server/disk/log/data_directory.hpp"
#include "server/disk/log/posix_file_system.hpp"
#include "server/disk/log/segment_format.hpp"

#include <conclave/log_line.hpp>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>

#include <chrono>
#include <csignal>
#include <filesystem>
#include <set>
#include <unistd.h>
#include <vector>

namespace conclave {

namespace {

using namespace std::chrono_literals;

/// During a rolling upgrade, servers of release 0.5.0 answer without telling whether they have a
/// leader. If they alone are a quorum, they can elect one.
bool can_others_supply_data(const configuration::settings& configured) {
    std::vector<net::peer_endpoint> others = make_peer_endpoints(configured.members);
    std::erase_if(others, [&](const auto& each) { return each.id == configured.server; });
    const std::vector<net::inquiry_result> answers = inquire_of_peers(configured, others, 2s);
    std::set<server_id> untold;
    for (std::size_t index = 0; index < answers.size(); ++index) {
        const std::optional<net::peer_roster>& roster = answers[index].roster;
        if (roster && roster->is_serving.value_or(false)) {
            return true;
        }
        if (roster && !roster->is_serving.has_value()) {
            untold.insert(others[index].id);
        }
    }
    return replica::membership_of(configured.members).is_quorum([&](const zab::member& each) {
        return untold.contains(each.id);
    });
}

} // namespace

log_listing list_log(const configuration::settings& configured) {
    namespace fs = std::filesystem;
    log_listing found;
    std::error_code failed;
    for (fs::directory_iterator at{fs::path{configured.log_directory} / "conclave/log", failed},
         end;
         at != end;
         at.increment(failed)) {
        if (const std::string name = at->path().filename(); txnlog::parse_segment_name(name)) {
            found.emplace(name, at->file_size(failed));
        }
    }
    return found;
}

wait_ending await_replacement(
    const configuration::settings& configured,
    const std::string& problem,
    const log_listing& examined
) {
    txnlog::posix_file_system files;
    const txnlog::directory_lock lock = txnlog::directory_lock::take(
        files, txnlog::join_path(configured.data_directory, "conclave"), ::getpid()
    );
    boost::asio::io_context context;
    boost::asio::signal_set signals{context, SIGTERM, SIGINT};
    signals.async_wait([](const boost::system::error_code& /*error*/, int number) {
        log(log_level::info, "stopping signal={}", number);
    });
    status_line status;
    start_report report;
    for (auto complaint_due = std::chrono::steady_clock::now();;) {
        const bool has_leader = can_others_supply_data(configured);
        if (context.poll() != 0) {
            return wait_ending::stopped;
        }
        if (list_log(configured) != examined) {
            log(log_level::info, "the files of the log have changed, and are read again");
            return wait_ending::log_changed;
        }
        if (has_leader) {
            return wait_ending::leader_found;
        }
        const auto now = std::chrono::steady_clock::now();
        if (now >= complaint_due) {
            complaint_due = now + 60s;
            log(log_level::error,
                "waiting for the log or for a leader: {}. This server leaves its data unchanged "
                "until the other servers have a leader that can supply a copy",
                problem);
        }
        notify_systemd(
            status.update("waiting for the log or for a leader; " + problem, now) +
            report.update(start_report::state::waiting, now)
        );
        if (context.run_one_for(250ms) != 0) {
            return wait_ending::stopped;
        }
    }
}

} // namespace conclave
