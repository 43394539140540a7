/// The program that zkSnapShotToolkit.sh, zkTxnLogToolkit.sh and zkCleanup.sh call.
#include "server/tools/zookeeper_scripts/tools.hpp"

#include <cstdio>
#include <exception>
#include <string_view>

int main(int count, char** values) {
    const std::string_view tool = count > 1 ? values[1] : "";
    try {
        if (tool == "snapshot") {
            return conclave::zookeeper_scripts::run_snapshot_formatter({values + 2, values + count}
            );
        }
        if (tool == "log") {
            return conclave::zookeeper_scripts::run_log_toolkit(count - 1, values + 1);
        }
        if (tool == "purge") {
            return conclave::zookeeper_scripts::run_purge({values + 2, values + count});
        }
    } catch (const std::exception& problem) {
        std::fprintf(stderr, "%s\n", problem.what());
        return conclave::zookeeper_scripts::exit_failed;
    }
    std::fprintf(stderr, "usage: zookeeper-files snapshot|log|purge ARGUMENT...\n");
    return conclave::zookeeper_scripts::exit_bad_usage;
}
