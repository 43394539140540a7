#include "client/recipes/src/contenders.hpp"

#include <conclave/lock_names.hpp>

#include <algorithm>
#include <cstdint>

namespace conclave::recipes::detail {

namespace {

struct numbered {
    lock_names::entry parsed;
    const std::string* name{};
};

std::vector<numbered> numbered_in_order(const std::vector<std::string>& children) {
    std::vector<numbered> found;
    std::uint32_t origin = 0;
    for (const std::string& each : children) {
        if (const auto parsed = lock_names::parse(each)) {
            // The digits of an unknown name may be no sequence number.
            if (found.empty() || parsed->kind != lock_names::family::unknown) {
                origin = static_cast<std::uint32_t>(parsed->number);
            }
            found.push_back({*parsed, &each});
        }
    }
    // The servers' counter has 32 bits and wraps; those that exist at one time are close.
    const auto place_of = [origin](const numbered& each) {
        return static_cast<std::int32_t>(static_cast<std::uint32_t>(each.parsed.number) - origin);
    };
    std::sort(found.begin(), found.end(), [&](const numbered& left, const numbered& right) {
        return place_of(left) < place_of(right);
    });
    return found;
}

contest_rules choose_marker(layout names, std::string_view curator, std::string_view kazoo) {
    return {names, names == layout::curator ? curator : kazoo};
}

} // namespace

contest_rules lock_rules(layout names) {
    return choose_marker(names, lock_names::curator_lock, lock_names::kazoo_lock);
}

contest_rules read_rules(layout names) {
    return choose_marker(names, lock_names::curator_read, lock_names::kazoo_read);
}

contest_rules write_rules(layout names) {
    return choose_marker(names, lock_names::curator_write, lock_names::kazoo_lock);
}

contest_rules latch_rules() {
    return {layout::curator, lock_names::curator_latch};
}

std::string name_prefix(const contest_rules& rules, std::string_view uuid) {
    std::string unique{uuid.substr(0, uuid.size() - lock_names::conclave_signature.size())};
    unique.append(lock_names::conclave_signature);
    if (rules.names == layout::curator) {
        unique = "_c_" + unique + "-";
    } else {
        std::erase(unique, '-');
    }
    return unique.append(rules.marker);
}

std::vector<std::string> in_order(const std::vector<std::string>& children) {
    std::vector<std::string> names;
    for (const numbered& each : numbered_in_order(children)) {
        names.push_back(*each.name);
    }
    return names;
}

std::optional<standing>
find_standing(const std::vector<std::string>& children, std::string_view prefix) {
    const std::vector<numbered> queue = numbered_in_order(children);
    const auto own = std::find_if(queue.begin(), queue.end(), [&](const numbered& each) {
        return each.name->starts_with(prefix);
    });
    if (own == queue.end()) {
        return std::nullopt;
    }
    standing found;
    found.name = *own->name;
    for (auto each = queue.begin(); each != own; ++each) {
        if (!each->parsed.shares || !own->parsed.shares) {
            found.predecessor = *each->name;
        }
    }
    for (auto each = own + 1; each != queue.end(); ++each) {
        if (each->name->starts_with(prefix)) {
            found.strays.push_back(*each->name);
        } else if (!found.rival && lock_names::overtakes(each->parsed, own->parsed)) {
            found.rival = *each->name;
        }
    }
    return found;
}

} // namespace conclave::recipes::detail
