/// The actions undo and compact.
#include "client/shell/confirmation.hpp"
#include "client/shell/keys/actions.hpp"

#include <conclave/identity.hpp>

#include <fmt/format.h>

#include <map>
#include <span>

namespace conclave::shell::keys {

namespace {

/// A record with version 0 stands for a key that does not exist.
struct reversal {
    record wanted;
    std::int64_t seen_revision = 0; ///< the key's `mod_revision` in the plan; 0: it did not exist
    /// A key with a lease may be a lock. Its owner would not learn that it is back, or gone.
    bool keeps_lease = true;

    [[nodiscard]] std::string_view verb() const {
        return wanted.version == 0 ? "delete" : seen_revision == 0 ? "restore" : "revert";
    }
};

outcome<std::vector<reversal>> make_plan(gateway& server, const action_request& asked) {
    std::map<bytes, record> earlier;
    std::vector<reversal> plan;
    json request = range_of(asked.key, asked.is_prefix);
    const auto compare = [&](const record& now) {
        auto found = earlier.extract(now.key);
        record then = found ? std::move(found.mapped()) : record{now.key, {}};
        if (!found || then.value != now.value || then.lease != now.lease) {
            const bool keeps_lease = then.lease == now.lease;
            plan.push_back({std::move(then), now.mod_revision, keeps_lease});
        }
        return true;
    };
    json past = request;
    past["revision"] = asked.revision;
    const auto keep = [&](record then) {
        earlier.emplace(bytes{then.key}, std::move(then));
        return true;
    };
    auto read = read_range(server, past, 0, keep);
    read = read ? read_range(server, request, 0, compare) : read;
    for (auto& [key, then] : earlier) {
        const bool keeps_lease = then.lease == 0;
        plan.push_back({std::move(then), 0, keeps_lease});
    }
    std::ranges::sort(plan, {}, [](const reversal& each) -> const bytes& {
        return each.wanted.key;
    });
    if (!read) {
        return unexpected{read.error()};
    }
    return plan;
}

void print_step(shell& in, std::string_view action, const reversal& of, std::string_view reason) {
    print_result(
        in,
        {{"action", action}, {"key", member_of(record_json(of.wanted), "key")}, {"reason", reason}},
        fmt::format("{} {}{}{}", action, shown(of.wanted.key), reason.empty() ? "" : ": ", reason)
    );
}

json transaction_of(std::span<const reversal> all) {
    json made{{"compare", json::array()}, {"success", json::array()}};
    for (const reversal& each : all) {
        const std::string key = base64(each.wanted.key);
        made["compare"].push_back(
            {{"key", key}, {"target", "MOD"}, {"mod_revision", std::to_string(each.seen_revision)}}
        );
        const json put{
            {"key", key},
            {"value", base64(each.wanted.value)},
            {"lease", std::to_string(each.wanted.lease)}};
        made["success"].push_back(
            each.wanted.version == 0 ? json{{"request_delete_range", {{"key", key}}}}
                                     : json{{"request_put", put}}
        );
    }
    return made;
}

/// Halves a transaction that meets a newer write. @return the number of keys that have had one
outcome<std::size_t> write_back(shell& in, gateway& server, std::span<const reversal> all) {
    const auto done = server.call_once("kv/txn", transaction_of(all));
    if (!done) {
        return unexpected{done.error()};
    }
    if (member_of(*done, "succeeded") == true) {
        return std::size_t{0};
    }
    if (all.size() == 1) {
        print_step(in, "skip", all.front(), "it has changed since the plan");
        return std::size_t{1};
    }
    const auto first = write_back(in, server, all.first(all.size() / 2));
    const auto second = first ? write_back(in, server, all.subspan(all.size() / 2)) : first;
    return second ? outcome<std::size_t>{*first + *second} : second;
}

/// It stays within etcd's default limits for one transaction.
std::size_t batch_length(std::span<const reversal> left) {
    constexpr std::size_t count_max = 100;
    constexpr std::size_t size_max = std::size_t{256} << 10U;
    std::size_t count = 0;
    for (std::size_t size = 0; count < std::min(left.size(), count_max); ++count) {
        size += 2 * left[count].wanted.key.size() + left[count].wanted.value.size();
        if (size > size_max && count > 0) {
            break;
        }
    }
    return count;
}

outcome<> carry_out(shell& in, gateway& server, std::span<const reversal> plan) {
    std::size_t changed_count = 0;
    for (std::span<const reversal> left = plan; !left.empty();) {
        const std::size_t length = batch_length(left);
        const auto conflicts = write_back(in, server, left.first(length));
        if (!conflicts) {
            in.output().remark(fmt::format(
                "at least {} of {} keys are undone; repeat the command for the others",
                plan.size() - left.size() - changed_count,
                plan.size()
            ));
            if (conflicts.error().text.contains("space exceeded")) {
                return failed_because("the alarm NOSPACE refuses puts: raise the quota, or run "
                                      "etcdctl alarm disarm if there is room again. Do not "
                                      "compact, because that discards the earlier values");
            }
            return unexpected{conflicts.error()};
        }
        changed_count += *conflicts;
        left = left.subspan(length);
    }
    print_result(
        in,
        {{"undone_count", plan.size() - changed_count}, {"conflict_count", changed_count}},
        fmt::format("undid the changes of {} of {} keys", plan.size() - changed_count, plan.size())
    );
    return changed_count == 0
               ? outcome<>{}
               : failed_because("some keys have changed meanwhile, and keep their new state");
}

} // namespace

outcome<> undo(shell& in, gateway& server, const action_request& asked) {
    if (asked.revision == 0) {
        return misused("kv undo needs --to-revision; kv history KEY shows the revisions of a key");
    }
    auto plan = make_plan(server, asked);
    if (!plan) {
        return unexpected{plan.error()};
    }
    for (const reversal& each : *plan) {
        print_step(
            in,
            each.keeps_lease ? each.verb() : "skip",
            each,
            each.keeps_lease ? "" : "it has or had a lease, and may be a lock"
        );
    }
    std::erase_if(*plan, [](const reversal& each) { return !each.keeps_lease; });
    if (plan->empty() || asked.is_dry_run) {
        in.output().remark(
            !plan->empty() ? "nothing was changed"
            : asked.is_prefix
                ? "there is nothing to undo"
                : "there is nothing to undo for this one key; --prefix selects all that begin so"
        );
        return {};
    }
    const std::string question =
        fmt::format("this writes to {} key{}", plan->size(), plan->size() == 1 ? "" : "s");
    if (auto confirmed = asked.is_confirmed ? outcome<>{} : confirm(in, question, "yes");
        !confirmed) {
        return confirmed;
    }
    return carry_out(in, server, *plan);
}

/// The alarm NOSPACE outlasts its cause, so this clears it too.
outcome<> compact(shell& in, gateway& server, const action_request& asked) {
    const auto before = server.call("maintenance/status", json::object());
    if (!before) {
        return unexpected{before.error()};
    }
    const std::int64_t revision = asked.revision != 0 ? asked.revision : revision_of(*before);
    server.set_limits(
        std::max<std::chrono::milliseconds>(in.chosen().operation_limit, std::chrono::minutes{10})
    );
    const auto done = server.call("kv/compaction", {{"revision", revision}, {"physical", true}});
    if (!done && !(asked.revision == 0 && done.error().text.contains("has been compacted"))) {
        return unexpected{done.error()};
    }
    const auto raised = server.call("maintenance/alarm", json::object());
    if (!raised) {
        return unexpected{raised.error()};
    }
    for (json each : member_of(*raised, "alarms")) {
        each["action"] = "DEACTIVATE";
        if (const auto cleared =
                each["alarm"] == "NOSPACE" ? server.call("maintenance/alarm", each) : json{};
            !cleared) {
            return unexpected{cleared.error()};
        }
    }
    print_result(
        in,
        {{"compacted_revision", revision}},
        fmt::format("compacted the history before revision {}", revision)
    );
    return {};
}

} // namespace conclave::shell::keys
