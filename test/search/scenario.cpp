#include "test/search/scenario.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <bit>
#include <sstream>

namespace conclave::search {

namespace {

struct field {
    std::string_view name;
    std::size_t scenario::*place;
    std::size_t max;
    bool is_size = true; ///< else a choice from 0 to `max`
};

/// The sizes end where the network or the documented limits refuse more.
constexpr std::array fields = std::to_array<field>({
    {"trouble", &scenario::trouble_number, static_cast<std::size_t>(trouble::budget), false},
    {"item_count", &scenario::item_count, 50'000},
    {"name_size", &scenario::name_size, 1'000'000},
    {"value_size", &scenario::value_size, 1'000'000},
    {"depth", &scenario::depth, 6000},
    {"right_count", &scenario::right_count, 40'000},
    {"item_kind", &scenario::item_kind, 15, false},
    {"watcher_count", &scenario::watcher_count, 40'000},
    {"watch_count", &scenario::watch_count, 100'000},
    {"identity_count", &scenario::identity_count, 98},
    {"watch_kind", &scenario::watch_kind, 31, false},
    {"client_count", &scenario::client_count, 1000},
    {"request_count", &scenario::request_count, 60'000},
    {"operation_count", &scenario::operation_count, 60'000},
    {"request_kind", &scenario::request_kind, 31, false},
});

/// Each order of magnitude is as likely as another.
std::size_t draw(const field& which, std::mt19937_64& random) {
    if (!which.is_size) {
        return random() % (which.max + 1);
    }
    const std::size_t magnitude = std::size_t{1} << random() % std::bit_width(which.max);
    return std::min(magnitude + random() % magnitude, which.max);
}

} // namespace

std::string to_text(const scenario& which) {
    std::string text{action_names.at(which.action_number)};
    for (const field& each : fields) {
        if (which.*each.place != scenario{}.*each.place) {
            text += fmt::format(" {}={}", each.name, which.*each.place);
        }
    }
    return text;
}

std::optional<scenario> parse_scenario(std::string_view text) {
    std::istringstream words{std::string{text}};
    std::string name;
    words >> name;
    scenario made{
        static_cast<std::size_t>(std::ranges::find(action_names, name) - action_names.begin())};
    while (std::getline(words >> std::ws, name, '=')) {
        const auto* const found = std::ranges::find(fields, name, &field::name);
        if (found == fields.end() || !(words >> made.*found->place) ||
            made.*found->place > found->max || (found->is_size && made.*found->place == 0)) {
            return std::nullopt;
        }
    }
    return made.action_number < action_names.size() ? std::optional{made} : std::nullopt;
}

scenario draw_scenario(std::mt19937_64& random) {
    scenario made{random() % action_names.size()};
    for (const field& each : fields) {
        made.*each.place = random() % 2 == 0 ? draw(each, random) : made.*each.place;
    }
    return made;
}

scenario vary(scenario from, std::mt19937_64& random) {
    if (random() % 5 == 0) {
        from.action_number = random() % action_names.size();
    }
    for (std::size_t count = 1 + random() % 4; count != 0; --count) {
        const field& chosen = fields.at(random() % fields.size());
        std::size_t& value = from.*chosen.place;
        const std::size_t way = chosen.is_size ? random() % 6 : 0;
        value = way == 0   ? draw(chosen, random)
                : way == 1 ? 1
                : way == 2 ? chosen.max
                           : std::min(value << (1 + random() % 5), chosen.max);
    }
    return from;
}

} // namespace conclave::search
