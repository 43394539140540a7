/// simulate-fairness --seeds N [--from S]
#include "test/simulation/fairness/trial.hpp"
#include "test/simulation/seed_runner.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <string_view>

int main(int count, char** arguments) {
    using namespace conclave;
    simulation::seed_range seeds{1, 100};
    for (int index = 1; index < count; index += 2) {
        const std::string_view name = arguments[index];
        if (index + 1 == count || (name != "--seeds" && name != "--from")) {
            fmt::print(stderr, "usage: simulate-fairness [--seeds N] [--from S]\n");
            return 2;
        }
        (name == "--seeds" ? seeds.count : seeds.first) =
            std::strtoull(arguments[index + 1], nullptr, 10);
    }
    const simulation::run_summary summary = simulation::run_seeds(seeds, 1, [](std::uint64_t seed) {
        try {
            fairness::run_trial(seed);
        } catch (const std::exception& found) {
            return simulation::seed_report{found.what(), {}};
        }
        return simulation::seed_report{};
    });
    fmt::print("{} seeds, {} failed\n", seeds.count, summary.failures.size());
    return summary.failures.empty() ? 0 : 1;
}
