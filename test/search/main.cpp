/// Climbs towards the input with the longest batch and the largest heap. See README.md.
#include "test/search/meter.hpp"
#include "test/search/stage.hpp"

#include <conclave/assert.hpp>

#include <fmt/core.h>

#include <cstdlib>
#include <fstream>
#include <span>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

namespace conclave::search {

namespace {

constexpr double units_per_millisecond = 1'000'000;
/// One request of a megabyte is decoded and checked in one piece, which takes up to half of this.
constexpr double stretch_max = 50 * units_per_millisecond;
constexpr double bytes_per_megabyte = 1 << 20;
constexpr double heap_max = 96 * bytes_per_megabyte;

/// Runs in a process of its own, so that a crash is a finding and a runaway can be stopped.
/// @return nothing after a crash
std::optional<costs> measure(const scenario& what) {
    static void* const shared =
        ::mmap(nullptr, sizeof(costs), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CONCLAVE_ASSERT(shared != MAP_FAILED && std::fflush(stdout) == 0);
    costs& found = *new (shared) costs{};
    const pid_t child = ::fork();
    if (child == 0) {
        static stage on{what.meanwhile(), found};
        counted.heap_max = 8 * static_cast<std::size_t>(heap_max);
        counted.on_runaway = [] {
            on.note_costs();
            std::_Exit(0);
        };
        what.is_of_keys() ? play_keys(what, on) : play_znodes(what, on);
        on.finish();
        std::_Exit(0);
    }
    int status = 0;
    CONCLAVE_ASSERT(::waitpid(child, &status, 0) == child);
    return status == 0 ? std::optional{found} : std::nullopt;
}

/// Keeps the costliest scenario of each kind, so that one large cost does not hide the others.
class climb {
public:
    void try_out(const scenario& next) {
        const std::optional<costs> found = measure(next);
        if (!found) {
            fmt::print("crash: {}\n", to_text(next));
            has_crashed_ = true;
            return;
        }
        for (std::size_t index = 0; index < found->size(); ++index) {
            const bool is_of_action = index >= static_cast<std::size_t>(phase::action);
            const std::string_view of = is_of_action        ? action_names.at(next.action_number)
                                        : next.is_of_keys() ? "keys"
                                                            : "znodes";
            const std::string place = fmt::format("{} of {}", phase_names.at(index), of);
            const auto stretch = static_cast<double>(found->at(index).stretch);
            const auto heap = static_cast<double>(found->at(index).heap);
            keep(
                "stretch in " + place,
                {stretch / stretch_max,
                 fmt::format("{:.1f} ms", stretch / units_per_millisecond),
                 next}
            );
            keep(
                "heap in " + place,
                {heap / heap_max, fmt::format("{:.0f} MiB", heap / bytes_per_megabyte), next}
            );
        }
    }

    /// It prefers costly scenarios, unless they are findings already.
    [[nodiscard]] scenario choose(std::mt19937_64& random) const {
        if (best_.empty() || random() % 3 == 0) {
            return draw_scenario(random);
        }
        const auto draw = [&] {
            return &std::next(best_.begin(), static_cast<std::ptrdiff_t>(random() % best_.size()))
                        ->second;
        };
        const auto promise = [](const record* of) {
            return of->share > 1 ? 0.2 : of->share;
        };
        const std::array drawn{draw(), draw(), draw()};
        return vary((*std::ranges::max_element(drawn, {}, promise))->input, random);
    }

    /// Prints the findings, and the costs above a fifth of their limit. @return false for a finding
    [[nodiscard]] bool report() const {
        bool is_within_limits = !has_crashed_;
        for (const auto& [kind, each] : best_) {
            if (each.share > 1.0 / 5) {
                fmt::print(
                    "{} {}, {}: {}\n",
                    each.share > 1 ? "TOO COSTLY" : "ok",
                    each.amount,
                    kind,
                    to_text(each.input)
                );
            }
            is_within_limits = is_within_limits && each.share <= 1;
        }
        return is_within_limits;
    }

private:
    struct record {
        double share = 0; ///< of its limit
        std::string amount;
        scenario input;
    };

    void keep(const std::string& kind, const record& found) {
        if (record& best = best_.try_emplace(kind, found).first->second; found.share > best.share) {
            best = found;
        }
    }

    std::map<std::string, record> best_;
    bool has_crashed_ = false;
};

int run(std::span<const std::string> arguments) {
    climb all;
    std::mt19937_64 random; // NOLINT(cert-msc32-c, cert-msc51-cpp): runs must repeat
    bool is_understood = !arguments.empty() && arguments.size() % 2 == 0;
    const auto try_text = [&](const std::string& text) {
        const std::optional<scenario> parsed = parse_scenario(text);
        is_understood = is_understood && parsed;
        parsed ? all.try_out(*parsed) : fmt::print(stderr, "not a scenario: {}\n", text);
    };
    for (; is_understood && !arguments.empty(); arguments = arguments.subspan(2)) {
        const std::string& value = arguments[1];
        if (arguments[0] == "--seed") {
            random.seed(std::stoull(value));
        } else if (arguments[0] == "--scenario") {
            try_text(value);
        } else if (arguments[0] == "--scenarios") {
            std::ifstream lines{value};
            is_understood = lines.is_open();
            for (std::string line; std::getline(lines, line);) {
                line.empty() || line.starts_with('#') ? void() : try_text(line);
            }
        } else if (arguments[0] == "--tries") {
            for (std::size_t left = std::stoull(value); left != 0; --left) {
                all.try_out(all.choose(random));
            }
        } else {
            is_understood = false;
        }
    }
    if (!is_understood) {
        fmt::print(
            stderr,
            "usage: search-costly-input [--scenario TEXT] [--scenarios FILE] [--seed N] [--tries "
            "N]\n"
        );
        return 2;
    }
    return all.report() ? 0 : 1;
}

} // namespace

} // namespace conclave::search

int main(int count, char** arguments) {
    return conclave::search::run(std::vector<std::string>{arguments + 1, arguments + count});
}
