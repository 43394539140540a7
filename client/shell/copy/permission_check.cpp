#include "client/shell/copy/permission_check.hpp"

#include <conclave/path.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

namespace conclave::shell {

namespace {

constexpr std::size_t question_count_max = 512;

std::string probe_below(const std::string& parent) {
    return path::join(parent, "conclave-probe");
}

bool is_for_everybody(const client::acl_entry& entry) {
    return entry.who.scheme == "world" && entry.who.id == "anyone";
}

/// @param needed  0 asks only whether the ACL is valid
bool is_open(const client::acl& entries, std::int32_t needed) {
    if (needed == 0 || entries.empty()) {
        return std::ranges::all_of(entries, is_for_everybody);
    }
    return std::ranges::any_of(entries, [needed](const client::acl_entry& entry) {
        return is_for_everybody(entry) && (entry.permissions & needed) != 0;
    });
}

/// A server checks the permission before it looks for a child or compares a version.
write_step step_that_needs(std::int32_t needed, const std::string& path) {
    switch (needed) {
    case permission::create:
        return create_step(probe_below(path), {});
    case permission::remove:
        return delete_step(probe_below(path), impossible_version);
    case permission::write:
        return set_data_step(path, {}, impossible_version);
    default:
        return set_acl_step(path, client::read_only_acl(), impossible_version);
    }
}

write_step creation_with(const client::acl& entries, const std::string& path) {
    node_contents empty;
    empty.access = entries;
    return create_step(path, empty);
}

} // namespace

void permission_check::require(
    const std::string& path, std::int32_t needed, const std::string& about
) {
    const bool is_repeated =
        !questions_.empty() && questions_.back().path == path && questions_.back().needed == needed;
    if (!is_repeated) {
        questions_.push_back({path, needed, about});
    }
}

void permission_check::require_valid(
    const node_contents& node, const std::string& anchor, const std::string& about
) {
    if (is_new(node.access, 0)) {
        probes_.push_back(
            {{creation_with(node.access, probe_below(anchor))}, errc::invalid_acl, about}
        );
    }
    if (node.mode.what == node_mode::kind::ttl && !std::exchange(has_asked_for_ttl_, true)) {
        node_contents empty;
        empty.mode = node.mode;
        probes_.push_back({{create_step(probe_below(anchor), empty)}, errc::unimplemented, about});
    }
}

void permission_check::require_under(
    const client::acl& entries,
    std::int32_t needed,
    const existing_node& anchor,
    const std::string& about
) {
    if (!is_new(entries, needed)) {
        return;
    }
    const bool uses_anchor = anchor.gets_acl && at_.takes_extensions();
    const std::string parent = uses_anchor ? anchor.path : probe_below(anchor.path);
    probes_.push_back(
        {{uses_anchor ? set_acl_step(parent, entries) : creation_with(entries, parent),
          step_that_needs(needed, parent)},
         errc::no_auth,
         about}
    );
}

void permission_check::require_leaf(const std::string& path) {
    probes_.push_back({{delete_step(path)}, errc::not_empty, path});
}

bool permission_check::is_new(const client::acl& entries, std::int32_t needed) {
    constexpr std::size_t asked_size_max = std::size_t{16} << 20U;
    if (is_open(entries, needed)) {
        return false;
    }
    if (asked_size_ > asked_size_max) {
        asked_.clear();
        asked_size_ = 0;
    }
    bytes key;
    jute::writer{key}(needed, records_of(entries));
    const auto [place, is_added] = asked_.insert(std::move(key));
    asked_size_ += is_added ? place->size() : 0;
    return is_added || hides_a_hash(entries); // such lists may differ, although they look alike
}

outcome<> permission_check::advance() {
    return questions_.size() + probes_.size() < question_count_max ? outcome<>{} : finish();
}

outcome<> permission_check::finish() {
    const auto made = make_probes();
    return made ? send_probes() : made;
}

outcome<> permission_check::make_probes() {
    const std::vector<question> asked = std::exchange(questions_, {});
    std::vector<std::string> paths;
    paths.reserve(asked.size());
    for (const question& each : asked) {
        paths.push_back(each.path);
    }
    const auto nodes = at_.read(paths, false);
    for (std::size_t index = 0; index < asked.size(); ++index) {
        const auto& [path, needed, about] = asked[index];
        const outcome<node_contents>& node = nodes[index];
        const bool is_hidden = !node && node.error().error == errc::no_auth;
        if (!node && !is_hidden && node.error().error != errc::no_node) {
            return unexpected{node.error()};
        }
        if (is_hidden || (node && is_new(node->access, needed))) {
            // A grant may cover a node, and none of its siblings.
            const bool is_of_child = needed == permission::remove && path::parent_of(about) == path;
            probes_.push_back(
                {{is_of_child ? delete_step(about, impossible_version)
                              : step_that_needs(needed, path)},
                 errc::no_auth,
                 about}
            );
        }
    }
    return {};
}

outcome<> permission_check::send_probes() {
    std::vector<probe> sent = std::exchange(probes_, {});
    std::vector<std::size_t> judged;
    std::vector<std::span<const write_step>> transactions;
    for (probe& each : sent) {
        judged.push_back(each.steps.size() - 1);
        if (each.steps.back().type != opcode::multi_set_acl) { // which ZooKeeper takes only alone
            each.steps.push_back(check_step(check_request{"/", impossible_version}));
        }
        transactions.emplace_back(each.steps);
    }
    const std::vector<commit_result> results = at_.commit_all(transactions);
    for (std::size_t index = 0; index < sent.size(); ++index) {
        const auto& [error, failed_step] = results[index];
        const std::string& about = sent[index].about;
        const bool is_answered = failed_step && *failed_step >= judged[index];
        if (!is_answered || exit_code_of(error) == exit_code::not_connected) {
            return at_.failed(error, about);
        }
        if (*failed_step != judged[index] || error != sent[index].refusal) {
            continue;
        }
        if (error == errc::unimplemented) {
            return failed_because(fmt::format(
                "{} has a TTL, but the server has no TTL znodes: set extendedTypesEnabled=true",
                at_.to_user(about)
            ));
        }
        return at_.failed(error == errc::not_empty ? errc::no_auth : error, about);
    }
    return {};
}

} // namespace conclave::shell
