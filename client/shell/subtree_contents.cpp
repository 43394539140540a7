#include "client/shell/subtree_contents.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::shell {

namespace operation = client::operation;

namespace {

constexpr std::size_t contents_batch_count = 512;
constexpr std::size_t contents_batch_size = std::size_t{8} << 20U; // bytes of data

outcome<node_contents> contents_of(const std::string& path, reply_to<operation::get>& read) {
    if (!read) {
        return failed_with(read.error(), path);
    }
    node_contents contents;
    contents.data = std::move(read->data);
    contents.is_null = read->is_null;
    contents.mode = mode_of(read->stat);
    return contents;
}

outcome<>
add_access(node_contents& to, const std::string& path, reply_to<operation::get_acl>& read) {
    if (!read) {
        return failed_with(read.error(), path);
    }
    to.access = std::move(read->entries);
    return check_is_whole(to.access, path);
}

} // namespace

std::vector<acl_record> records_of(const client::acl& entries) {
    std::vector<acl_record> records;
    records.reserve(entries.size());
    for (const client::acl_entry& each : entries) {
        records.push_back({each.permissions, each.who.scheme, each.who.id});
    }
    return records;
}

client::acl entries_of(const std::vector<acl_record>& records) {
    client::acl entries;
    for (const acl_record& each : records) {
        entries.emplace_back(
            each.permissions, bytes{each.scheme.value_or("")}, bytes{each.id.value_or("")}
        );
    }
    return entries;
}

bool hides_a_hash(const client::acl& entries) {
    return std::any_of(entries.begin(), entries.end(), [](const client::acl_entry& entry) {
        return entry.who.scheme == "digest" && entry.who.id.ends_with(":x");
    });
}

outcome<> check_is_whole(const client::acl& entries, const std::string& path) {
    if (!hides_a_hash(entries)) {
        return {};
    }
    return failed_as(
        exit_code::not_permitted,
        fmt::format(
            "{}: the ACL contains password hashes that are visible only with the ADMIN "
            "permission; authenticate with addauth or --auth",
            path
        )
    );
}

void contents_batch::add(listed_node node) {
    size_ += static_cast<std::size_t>(node.stat.data_length);
    nodes_.push_back(std::move(node));
}

bool contents_batch::is_full() const {
    return nodes_.size() >= contents_batch_count || size_ >= contents_batch_size;
}

void contents_batch::clear() {
    nodes_.clear();
    size_ = 0;
}

std::vector<outcome<node_contents>> contents_batch::read(connection& from, bool with_access) const {
    std::vector<operation::get> reads;
    std::vector<operation::get_acl> access_reads;
    for (const listed_node& node : nodes_) {
        reads.push_back({node.path});
        if (with_access) {
            access_reads.push_back({node.path});
        }
    }
    auto [data, access] = from.ask_both(std::move(reads), std::move(access_reads));
    std::vector<outcome<node_contents>> all;
    for (std::size_t at = 0; at < nodes_.size(); ++at) {
        const std::string& path = nodes_[at].path;
        auto contents = contents_of(path, data[at]);
        if (contents && with_access) {
            if (auto added = add_access(*contents, path, access[at]); !added) {
                contents = unexpected{added.error()};
            }
        }
        all.push_back(std::move(contents));
    }
    return all;
}

namespace {

outcome<> hand_over(
    const contents_batch& batch,
    std::vector<outcome<node_contents>> read,
    const contents_callback& take,
    unreadable forbidden
) {
    for (std::size_t at = 0; at < read.size(); ++at) {
        std::optional<node_contents> contents;
        if (read[at]) {
            contents = *std::move(read[at]);
        } else if (read[at].error().error == errc::no_node) {
            continue;
        } else if (forbidden == unreadable::fails || read[at].error().error != errc::no_auth) {
            return unexpected{read[at].error()};
        }
        if (auto taken = take(batch.nodes()[at], std::move(contents)); !taken) {
            return taken;
        }
    }
    return {};
}

} // namespace

outcome<> read_contents(
    function_ref<std::vector<outcome<node_contents>>(const contents_batch&)> read,
    const node_source& nodes,
    const contents_callback& take,
    unreadable forbidden
) {
    contents_batch batch;
    for (bool has_ended = false; !has_ended; batch.clear()) {
        while (!has_ended && !batch.is_full()) {
            auto node = nodes();
            if (!node) {
                return unexpected{node.error()};
            }
            has_ended = !*node;
            if (*node) {
                batch.add(**std::move(node));
            }
        }
        if (auto done = hand_over(batch, read(batch), take, forbidden); !done) {
            return done;
        }
    }
    return {};
}

} // namespace conclave::shell
