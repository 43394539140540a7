/// simulate-ensemble --seeds N [--from S] [--seed S] [--events N] [-j N] [--trace] [--twice]
/// [--liveness] [--tenants]
#include "test/simulation/ensemble/world.hpp"
#include "test/simulation/seed_runner.hpp"

#include <fmt/format.h>

#include <charconv>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <map>
#include <string_view>

using namespace conclave;
using namespace conclave::ensemble;

namespace {

struct options {
    simulation::seed_range seeds{1, 1000};
    std::uint64_t events = 60'000;
    unsigned jobs = 1;
    bool is_traced = false;
    bool is_twice = false;
    bool checks_liveness = false;
    bool has_tenants = false;
};

options parse(int count, char** arguments) {
    options given;
    for (int index = 1; index < count; ++index) {
        const std::string_view name = arguments[index];
        const auto number = [&] {
            return index + 1 < count ? std::strtoull(arguments[++index], nullptr, 10) : 0;
        };
        if (name == "--seeds") {
            given.seeds.count = number();
        } else if (name == "--from") {
            given.seeds.first = number();
        } else if (name == "--seed") {
            given.seeds = {number(), 1};
        } else if (name == "--events") {
            given.events = number();
        } else if (name == "-j") {
            given.jobs = static_cast<unsigned>(number());
        } else if (name == "--trace") {
            given.is_traced = true;
        } else if (name == "--twice") {
            given.is_twice = true;
        } else if (name == "--liveness") {
            given.checks_liveness = true;
        } else if (name == "--tenants") {
            given.has_tenants = true;
        } else {
            std::cerr << "usage: simulate-ensemble [--seeds N] [--from S] [--seed S] [--events N] "
                         "[-j N] [--trace] [--twice] [--liveness]\n";
            std::exit(2);
        }
    }
    return given;
}

simulation::seed_report run(std::uint64_t seed, const options& given) {
    simulation::seed_report told;
    try {
        const world_result result =
            world{{seed, given.events, given.is_traced, given.checks_liveness, given.has_tenants}}
                .run();
        told.counters["events"] = result.events;
        told.counters["committed entries"] = result.committed;
        told.counters["simulated seconds"] =
            static_cast<std::uint64_t>(result.simulated / std::chrono::seconds{1});
        coverage::for_each(result.reached, [&](const char* name, std::uint64_t value) {
            told.counters[name] = value;
        });
        if (given.has_tenants) {
            told.counters["sightings of a loaded tenant"] = result.reached.tenants_loaded;
            told.counters["tenants deleted"] = result.reached.tenants_deleted;
            told.counters["writes of neighbors refused for their quota"] =
                result.reached.tenant_writes_over_quota;
            told.counters["values read by neighbors"] = result.reached.neighbor_reads;
        }
        if (given.is_twice &&
            world{{seed, given.events, false, given.checks_liveness, given.has_tenants}}
                    .run()
                    .trace_hash != result.trace_hash) {
            told.failure = "the same seed ran differently";
        }
    } catch (const std::exception& found) {
        told.failure = found.what();
    }
    return told;
}

} // namespace

int main(int count, char** arguments) {
    const options given = parse(count, arguments);
    if (given.is_traced) {
        std::setvbuf(stdout, nullptr, _IOLBF, 0); // an assertion must not swallow the last lines
    }
    const auto began = std::chrono::steady_clock::now();
    const simulation::run_summary summary =
        simulation::run_seeds(given.seeds, given.jobs, [&](std::uint64_t seed) {
            return run(seed, given);
        });
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
    for (const auto& [seed, failure] : summary.failures) {
        std::cout << fmt::format("seed {}: {}\n", seed, failure);
    }
    // A path that no seed takes is not tested: a fault of the simulator (zab 7.7).
    std::size_t unreached = 0;
    std::uint64_t events = 0;
    for (const auto& [name, value] : summary.counters) {
        std::cout << fmt::format("{:>12} {}\n", value, name);
        unreached += value == 0 ? 1 : 0;
        events = name == "events" ? value : events;
    }
    std::cout << fmt::format(
        "{} seeds, {} failed, {:.1f} s, {:.0f} events/s\n",
        given.seeds.count,
        summary.failures.size(),
        took.count(),
        static_cast<double>(events) / took.count()
    );
    const bool must_cover = given.seeds.count >= 200 && !given.checks_liveness;
    return summary.failures.empty() && (unreached == 0 || !must_cover) ? 0 : 1;
}
