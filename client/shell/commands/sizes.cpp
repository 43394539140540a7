#include "client/shell/commands/sizes.hpp"

#include "client/shell/keys/records.hpp"
#include "client/shell/shell.hpp"
#include "common/network/url.hpp"

#include <conclave/shell_word.hpp>
#include <conclave/tenant.hpp>

#include <fmt/format.h>

#include <cmath>

namespace conclave::shell::commands {

namespace {

/// The answers of /v1/sizes; null for a kind that was not asked about.
struct sizes {
    json znodes;
    json keys;
};

struct size_question {
    std::optional<std::string> path;
    std::optional<std::string> prefix;
    std::int64_t depth = 3;
    std::int64_t count_max = 10;
};

/// One kind may be protected or unused, which must not hide the other.
outcome<sizes> ask_sizes(
    shell& in, const http_address& at, const std::string& token_file, const size_question& asked
) {
    constexpr std::chrono::minutes patience{10}; // the server reads every row
    sizes told;
    outcome<> last;
    const auto ask = [&](json& into, std::string_view parameter, const std::string& root) {
        // The slash at the beginning of most keys is a level too.
        const std::int64_t depth = asked.depth + (parameter == "prefix" && root.empty() ? 1 : 0);
        const std::string target = fmt::format(
            "/v1/sizes?{}={}&depth={}&limit={}",
            parameter,
            percent_encoded(root),
            depth,
            asked.count_max
        );
        auto answer = ask_admin(in, at, target, token_file, "GET", {}, patience);
        answer ? void(into = *std::move(answer)) : void(last = unexpected{answer.error()});
    };
    asked.path ? ask(told.znodes, "path", *asked.path) : void();
    asked.prefix ? ask(told.keys, "prefix", *asked.prefix) : void();
    if (told.znodes.is_null() && told.keys.is_null()) {
        return unexpected{last.error()};
    }
    if (!last) {
        in.output().remark(fmt::format(
            "the {} are left out: {}", told.keys.is_null() ? "keys" : "znodes", last.error().text
        ));
    }
    return told;
}

std::int64_t number(const json& in, const char* name) {
    const json& found = member_of(in, name);
    return found.is_number() ? found.get<std::int64_t>() : 0;
}

bytes name_in(const json& group) {
    const auto name = parse_data(member_of(group, "name"));
    return name ? *name : bytes{};
}

void print_sizes(shell& in, const sizes& told) {
    answer::table all{{"kind", "live", "history", "count", "name"}, {}};
    for (const auto& [kind, of] :
         {std::pair{"znodes", &told.znodes}, std::pair{"keys", &told.keys}}) {
        const auto add = [&](const json& group, std::string name) {
            all.rows.push_back(
                {kind,
                 binary_size_text(number(group, "live_bytes")),
                 of == &told.keys ? binary_size_text(number(group, "history_bytes")) : "-",
                 std::to_string(number(group, "count")),
                 std::move(name)}
            );
        };
        if (of->is_null()) {
            continue;
        }
        add(member_of(*of, "total"), "(total)");
        for (const json& each : member_of(*of, "largest")) {
            add(each, keys::shown(name_in(each)));
        }
        if (member_of(*of, "has_hidden") == true) {
            in.output().remark("ACLs hide some subtrees; --token-file shows them");
        }
    }
    in.print(all);
}

/// Names the innermost group that has more than half of those bytes.
std::string culprit(const json& of, const char* field) {
    bytes found;
    for (const json& each : member_of(of, "largest")) {
        const bool is_most = 2 * number(each, field) > number(member_of(of, "total"), field);
        found = is_most && name_in(each).size() > found.size() ? name_in(each) : found;
    }
    return found.empty() ? "" : ", mostly in " + keys::shown(found);
}

/// Only a compaction frees the space of keys: a deletion turns live bytes into history.
std::vector<std::string> advise_on_store(const sizes& told, const std::string& tenant) {
    const std::int64_t history = number(member_of(told.keys, "total"), "history_bytes");
    const std::int64_t live = number(member_of(told.keys, "total"), "live_bytes");
    const std::int64_t nodes =
        tenant.empty() ? 0 : number(member_of(told.znodes, "total"), "live_bytes");
    const std::int64_t used = number(told.keys, "quota_used_bytes");
    const std::int64_t quota = number(told.keys, "quota_bytes");
    const bool has_alarm = member_of(told.keys, "has_space_alarm") == true;
    const std::string program = tenant.empty() ? "conclave" : "conclave --tenant " + tenant;
    std::vector<std::string> lines{fmt::format(
        "{} {} of {}{}",
        tenant.empty() ? "the keys use" : fmt::format("the tenant {} uses", tenant),
        binary_size_text(used),
        binary_size_text(quota),
        has_alarm ? ", and the alarm NOSPACE refuses puts and leases" : ""
    )};
    if (!has_alarm && used < quota / 2) {
        return lines;
    }
    if (has_alarm && used < quota / 5 * 4 && 10 * history < quota) {
        lines.push_back(fmt::format(
            "there is room again: etcdctl alarm disarm clears the alarm. So does {} kv compact, "
            "but it ends kv undo",
            program
        ));
        return lines;
    }
    if (10 * history >= used) {
        lines.push_back(fmt::format(
            "{} is history{}. {} kv compact frees it, but ends kv undo. {} keeps it from growing "
            "back",
            binary_size_text(history),
            culprit(told.keys, "history_bytes"),
            program,
            tenant.empty() ? "etcd.autoCompactionRetention"
                           : fmt::format("conclave tenant set {} --auto-compaction 1h", tenant)
        ));
    }
    if (4 * live >= used) {
        lines.push_back(fmt::format(
            "{} is live keys{}. A deletion frees their space only after {} kv "
            "compact",
            binary_size_text(live),
            culprit(told.keys, "live_bytes"),
            program
        ));
    }
    if (4 * nodes >= used) {
        lines.push_back(fmt::format(
            "{} is znodes{}. A deletion frees their space at once",
            binary_size_text(nodes),
            culprit(told.znodes, "live_bytes")
        ));
    }
    if (lines.size() == 1) {
        lines.push_back(fmt::format(
            "there are {} leases. Once space is free, {} kv compact clears the alarm",
            number(told.keys, "lease_count"),
            program
        ));
    }
    lines.push_back(
        tenant.empty() ? "etcd.quotaBackendBytes raises the limit"
                       : fmt::format("conclave tenant set {} --bytes SIZE raises the limit", tenant)
    );
    return lines;
}

std::vector<std::string> advise_on_quotas(const json& znodes) {
    std::vector<std::string> lines;
    for (const json& each : member_of(znodes, "quotas")) {
        for (const auto& [what, unit] :
             {std::pair{"count", "znodes"}, std::pair{"bytes", "bytes"}}) {
            const json& limit = member_of(each, fmt::format("{}_limit", what).c_str());
            const std::int64_t used = number(each, fmt::format("{}_used", what).c_str());
            if (limit.is_number() && static_cast<double>(used) >= 0.8 * limit.get<double>()) {
                const std::string path = keys::shown(text_of(each, "path"));
                lines.push_back(fmt::format(
                    "{} has {} of the {} {} of its quota. Delete some (conclave du {}), or raise "
                    "it with setquota",
                    path,
                    used,
                    limit.dump(),
                    unit,
                    shell_word(path)
                ));
            }
        }
    }
    return lines;
}

json document_of(const sizes& told) {
    return {{"znodes", told.znodes}, {"keys", told.keys}};
}

} // namespace

std::string binary_size_text(std::int64_t size) {
    constexpr std::string_view units = "KMGT";
    constexpr double step = 1024;
    auto amount = static_cast<double>(size);
    std::size_t count = 0;
    for (; amount >= step && count < units.size(); ++count) {
        amount /= step;
    }
    return count == 0 ? std::to_string(size)
                      : fmt::format("{:.4g}{}", std::round(amount * 10) / 10, units[count - 1]);
}

outcome<> disk_usage(shell& in, const arguments& given) {
    const auto depth = given.number("d", 1, 15, "-d needs a depth from 1 to 15");
    const auto count = given.number("n", 1, 1000, "-n needs a count from 1 to 1000");
    if (!depth || !count) {
        return unexpected{depth ? count.error() : depth.error()};
    }
    size_question asked;
    asked.depth = depth->value_or(asked.depth);
    asked.count_max = count->value_or(asked.count_max);
    const std::string word = given.count() != 0 ? given.word(0) : "";
    if (!given.has("kv") && given.count() != 0 && !word.starts_with('/')) {
        return misused("the path of a znode must begin with /; for a prefix of keys, add -kv");
    }
    asked.path = given.has("kv") ? std::nullopt : std::optional{word.empty() ? "/" : word};
    asked.prefix = given.has("kv") || given.count() == 0 ? std::optional{word} : std::nullopt;
    learn_tenant(in);
    const auto at = find_admin_endpoint(in);
    const auto told =
        at ? ask_sizes(in, *at, in.chosen().token_file, asked) : unexpected{at.error()};
    if (!told) {
        return unexpected{told.error()};
    }
    in.output().chosen_look() == look::json ? in.print(answer::document{document_of(*told).dump()})
                                            : print_sizes(in, *told);
    return {};
}

outcome<> why_full(shell& in, const http_address& at, const std::string& token_file) {
    const auto told = ask_sizes(in, at, token_file, {"/", ""});
    if (!told) {
        return unexpected{told.error()};
    }
    const std::string tenant = in.tenant() == default_tenant ? "" : in.tenant();
    std::vector<std::string> lines =
        told->keys.is_null() ? std::vector<std::string>{} : advise_on_store(*told, tenant);
    lines.append_range(advise_on_quotas(told->znodes));
    const auto listed =
        in.tenant().empty() ? ask_admin(in, at, "/v1/tenants", token_file) : outcome<json>{json{}};
    const json others = listed ? *listed : json{}; // only operators may list them
    for (const json& each : member_of(others, "tenants")) {
        const std::int64_t limit = number(member_of(each, "limits"), "bytes");
        if (limit != 0 &&
            (member_of(each, "has_space_alarm") == true || number(each, "bytes") > limit / 5 * 4)) {
            lines.push_back(fmt::format(
                "the tenant {0} is full or nearly so: see conclave --tenant {0} why full",
                keys::shown(text_of(each, "name"))
            ));
        }
    }
    lines.emplace_back("for a full disk, see conclave status");
    if (in.output().chosen_look() == look::json) {
        json document = document_of(*told);
        document["advice"] = lines;
        in.print(answer::document{document.dump()});
        return {};
    }
    in.print(answer::named_text{"answer", fmt::format("{}", fmt::join(lines, "\n")), {}});
    print_sizes(in, *told);
    return {};
}

} // namespace conclave::shell::commands
