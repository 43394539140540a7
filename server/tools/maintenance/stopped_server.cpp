#include "server/tools/maintenance/stopped_server.hpp"

#include "server/disk/log/log_relocation.hpp"
#include "server/disk/log/posix_file_system.hpp"
#include "server/tools/maintenance/founding.hpp"
#include "server/tools/maintenance/history_replay.hpp"
#include "server/tools/maintenance/log_examination.hpp"

#include <fmt/format.h>

#include <unistd.h>

namespace conclave::maintenance {

stopped_server::stopped_server(
    txnlog::directory_lock lock, std::unique_ptr<store::idle_checkpoint> checkpoint
)
    : lock_(std::move(lock))
    , checkpoint_(std::move(checkpoint))
    , rows_(checkpoint_->tables())
    , state_(rows_, founding::draw_number()) {}

std::string stopped_server::replay(txnlog::file_system& files, const std::string& log_path) {
    std::string problem;
    log_question about{log_path, std::nullopt, state_.reached(), state_.history().time_ms};
    about.on_entry = [&](const zab::entry& next) {
        if (problem.empty()) {
            const auto applied = replay_entry(state_, next);
            problem = applied ? "" : applied.error();
        }
    };
    const log_facts found = examine_needed_log(files, about);
    if (found.wanted.outcome != txnlog::verdict::clean &&
        found.wanted.outcome != txnlog::verdict::torn_tail) {
        return found.wanted.explanation;
    }
    if (found.wanted.segments.empty() || found.wanted.highest_zxid < about.checkpoint.at.at) {
        return fmt::format("the transaction log in {} is missing or incomplete", log_path);
    }
    if (state_.last_applied().at == zxid{}) {
        return "it has never received any data";
    }
    promised_ = found.promised;
    state_.save(state_.history());
    return problem.empty() ? found.contradiction : problem;
}

result<std::unique_ptr<stopped_server>, std::string> stopped_server::open(const data_place& where) {
    namespace fs = std::filesystem;
    const fs::path folder = fs::path{where.data_directory} / "conclave";
    const auto unusable = [&](std::string_view reason) {
        return unexpected{fmt::format(
            "cannot read the state in {}: {}. Run conclaved doctor, or use another server",
            where.data_directory,
            reason
        )};
    };
    try {
        if (!fs::exists(folder / "checkpoint") || fs::exists(folder / "rebuild")) {
            return unusable("it holds no complete data of a Conclave server");
        }
        txnlog::posix_file_system files;
        txnlog::directory_lock lock = txnlog::directory_lock::take(files, folder, ::getpid());
        auto checkpoint = store::idle_checkpoint::open(folder / "checkpoint");
        if (!checkpoint) {
            return unusable(checkpoint.error().text);
        }
        std::unique_ptr<stopped_server> server{
            new stopped_server{std::move(lock), std::move(*checkpoint)}};
        const std::string problem = server->replay(
            files, txnlog::find_log(files, where.data_directory, where.log_directory)
        );
        if (!problem.empty()) {
            return unusable(problem);
        }
        return server;
    } catch (const txnlog::data_directory_error& problem) {
        return unexpected{std::string{problem.what()}};
    } catch (const std::runtime_error& problem) { // rows::corrupt_state is one
        return unusable(problem.what());
    }
}

} // namespace conclave::maintenance
