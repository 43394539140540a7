#include "test/bench/production/workloads.hpp"

#include <CLI/CLI.hpp>
#include <fmt/core.h>

#include <cstdlib>

namespace {

int run(int argc, char** argv) {
    namespace bench = conclave::bench;
    const std::map<std::string, decltype(&bench::run_kubernetes)> workloads{
        {"znode-writes", bench::run_znode_writes},
        {"key-writes", bench::run_key_writes},
        {"kubernetes", bench::run_kubernetes},
        {"applications", bench::run_applications}};
    std::string workload;
    bench::load_options options;
    CLI::App app{"Sends an open-loop workload, and prints its latencies as lines of JSON."};
    app.option_defaults()->always_capture_default();
    app.add_option("workload", workload)->required()->check(CLI::IsMember(workloads));
    app.add_option("--servers", options.servers, "host:port[,host:port...]")->required();
    app.add_option("--cacert", options.authority_file, "use TLS for etcd's API, with this CA");
    app.add_option("--rate", options.rate, "requests per second")->check(CLI::PositiveNumber);
    app.add_option("--warm-up", options.warm_up_seconds, "seconds of load before measuring");
    app.add_option("--seconds", options.measured_seconds, "how long to measure in each run");
    app.add_option("--runs", options.run_count, "runs, which follow each other without a pause")
        ->check(CLI::PositiveNumber);
    app.add_option("--payload", options.payload_size, "bytes of znode-writes and key-writes")
        ->check(CLI::Range(1, 1'000'000));
    app.add_option("--interval", options.interval_seconds, "seconds between two lines")
        ->check(CLI::PositiveNumber);
    app.add_option("--compaction", options.compaction_seconds, "seconds between two compactions")
        ->check(CLI::PositiveNumber);
    CLI11_PARSE(app, argc, argv);
    bench::open_loop loop{options};
    workloads.at(workload)(loop, options);
    return EXIT_SUCCESS;
}

} // namespace

int main(int argc, char** argv) {
    try {
        return run(argc, argv);
    } catch (const std::exception& problem) {
        fmt::print(stderr, "bench-production: {}\n", problem.what());
        return EXIT_FAILURE;
    }
}
