#include "client/shell/subtree_contents.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::shell {

namespace operation = client::operation;

namespace {

constexpr std::size_t contents_batch_count = 512;
constexpr std::size_t contents_batch_size = std::size_t{8} << 20U; // bytes of data

/// Servers put "x" in place of a hash that the reader may not see.
bool hides_a_hash(const client::acl& entries) {
    return std::any_of(entries.begin(), entries.end(), [](const client::acl_entry& entry) {
        return entry.who.scheme == "digest" && entry.who.id.ends_with(":x");
    });
}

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
    if (hides_a_hash(read->entries)) {
        return failed_as(
            exit_code::not_permitted,
            fmt::format(
                "{}: the ACL contains password hashes that are visible only with the ADMIN "
                "permission; authenticate with addauth or --auth",
                path
            )
        );
    }
    to.access = std::move(read->entries);
    return {};
}

std::optional<bytes> data_of(const node_contents& contents) {
    return contents.is_null ? std::nullopt : std::optional{contents.data};
}

operation::create creation_of(const std::string& path, const node_contents& contents) {
    client::create_options options = create_options_for(contents.mode);
    if (!contents.access.empty()) {
        options.with_acl(contents.access);
    }
    return {path, data_of(contents), options};
}

} // namespace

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
    connection& from,
    const node_source& nodes,
    bool with_access,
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
        if (auto done = hand_over(batch, batch.read(from, with_access), take, forbidden); !done) {
            return done;
        }
    }
    return {};
}

outcome<> subtree_writer::add(std::string path, node_contents contents) {
    waiting_size_ += contents.data.size();
    waiting_.push_back({std::move(path), std::move(contents)});
    return waiting_.size() < contents_batch_count && waiting_size_ < contents_batch_size
               ? outcome<>{}
               : finish();
}

outcome<> subtree_writer::finish() {
    std::vector<operation::create> batch;
    for (const waiting_node& each : waiting_) {
        batch.push_back(creation_of(each.path, each.contents));
    }
    const auto replies = to_.ask_all(std::move(batch));
    std::vector<std::size_t> existing;
    for (std::size_t at = 0; at < replies.size(); ++at) {
        if (replies[at]) {
            ++written_count_;
        } else if (replies[at].error() == errc::node_exists && overwrites_) {
            existing.push_back(at);
        } else {
            return failed_with(replies[at].error(), waiting_[at].path);
        }
    }
    auto overwritten = overwrite(existing);
    waiting_.clear();
    waiting_size_ = 0;
    return overwritten;
}

outcome<> subtree_writer::overwrite(const std::vector<std::size_t>& existing) {
    std::vector<operation::set> writes;
    std::vector<operation::set_acl> lists;
    std::vector<std::size_t> listed;
    for (const std::size_t at : existing) {
        const waiting_node& node = waiting_[at];
        writes.push_back({node.path, data_of(node.contents), client::any_version});
        if (!node.contents.access.empty()) {
            lists.push_back({node.path, node.contents.access, client::any_acl_version});
            listed.push_back(at);
        }
    }
    const auto check =
        [this](const auto& replies, const std::vector<std::size_t>& of) -> outcome<> {
        for (std::size_t at = 0; at < replies.size(); ++at) {
            if (!replies[at]) {
                return failed_with(replies[at].error(), waiting_[of[at]].path);
            }
        }
        return {};
    };
    if (auto set = check(to_.ask_all(std::move(writes)), existing); !set) {
        return set;
    }
    if (auto set = check(to_.ask_all(std::move(lists)), listed); !set) {
        return set;
    }
    written_count_ += existing.size();
    return {};
}

} // namespace conclave::shell
