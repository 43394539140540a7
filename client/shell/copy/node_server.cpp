#include "client/shell/copy/node_server.hpp"

#include "client/protocol/raw_operation.hpp"

#include <algorithm>
#include <utility>

namespace conclave::shell {

namespace operation = client::operation;

namespace {

template <class Request>
operation::raw request_of(opcode type, const Request& request) {
    operation::raw made{type, {}};
    jute::writer{made.body}(request);
    return made;
}

operation::raw request_of(std::span<const write_step> steps) {
    if (steps.size() == 1 && steps.front().type == opcode::multi_set_acl) {
        return {opcode::set_acl, steps.front().record};
    }
    operation::raw made{opcode::multi, {}};
    jute::writer to{made.body};
    for (const write_step& step : steps) {
        to(multi_header{static_cast<std::int32_t>(step.type), false, -1});
        made.body += step.record;
    }
    to(multi_header{-1, true, -1});
    return made;
}

/// A multi that has failed has only error codes as its results, and one that has succeeded has
/// none.
commit_result result_of_multi(bytes_view reply) {
    jute::reader in{reply};
    for (std::size_t index = 0;; ++index) {
        multi_header header;
        in(header);
        if (!in.ok()) {
            return {client::error::bad_reply, std::nullopt};
        }
        if (header.done || header.type != static_cast<std::int32_t>(opcode::error)) {
            return {};
        }
        std::int32_t code = 0;
        in(code);
        if (code != 0) {
            return {static_cast<errc>(code), index};
        }
    }
}

/// Only the fields that guard a later write.
client::node_stat stat_of(const stat& sent) {
    client::node_stat typed;
    typed.czxid = sent.czxid;
    typed.version = client::data_version{sent.version};
    typed.aversion = client::acl_version{sent.aversion};
    typed.data_length = sent.data_length;
    return typed;
}

node_contents contents_of(const get_node_response& node) {
    node_contents contents;
    contents.data = node.data.value_or("");
    contents.is_null = !node.data;
    contents.access = entries_of(node.acl);
    contents.mode = mode_of(node.life);
    contents.next_sequence = node.next_sequence;
    contents.stat = stat_of(node.about);
    return contents;
}

/// Takes the reply of getACL, and of getData if there is one.
void read_without_extensions(jute::reader& in, jute::reader* data, get_node_response& to) {
    in(to.acl, to.about);
    if (data != nullptr) {
        (*data)(to.data, to.about);
    }
    const bool is_ephemeral = to.about.ephemeral_owner != session_id{};
    to.life.mode = is_ephemeral ? create_mode::ephemeral : create_mode::persistent;
    // The cversion is twice the counter, less the number of children.
    to.next_sequence = (static_cast<std::uint32_t>(to.about.cversion) +
                        static_cast<std::uint32_t>(to.about.num_children)) /
                       2;
}

bytes chroot_of(shell& in) {
    const auto servers = client::parse_connect_string(in.chosen().servers());
    return servers ? servers.value().chroot : bytes{};
}

} // namespace

node_server::node_server(shell& in) : session_(in.server()), chroot_(chroot_of(in)) {}

outcome<> node_server::learn_limits(const std::string& root) {
    // A read-only server refuses this. Its user has asked for whatever state it has.
    const auto synced = session_.ask(operation::sync{});
    if (!synced && synced.error() != errc::not_read_only) {
        return failed_with(synced.error(), {});
    }
    auto reply = session_.ask(request_of(opcode::get_data, read_request{extensions_path, false}));
    if (!reply && reply.error() == errc::no_node) {
        return {};
    }
    if (reply) {
        reply = session_.ask(request_of(opcode::get_limits, path_request{root}));
    }
    if (!reply) {
        return failed(reply.error(), root);
    }
    jute::reader in{reply->body};
    in(limits_.emplace());
    return in.ok() ? outcome<>{} : failed(client::error::bad_reply, root);
}

std::vector<outcome<node_contents>>
node_server::read(const std::vector<std::string>& paths, bool with_data) {
    const bool asks_twice = with_data && !shows_modes();
    std::vector<operation::raw> requests;
    for (const std::string& path : paths) {
        requests.push_back(
            shows_modes() ? request_of(opcode::get_node, get_node_request{path, with_data})
                          : request_of(opcode::get_acl, path_request{path})
        );
        if (asks_twice) {
            requests.push_back(request_of(opcode::get_data, read_request{path, false}));
        }
    }
    const auto replies = session_.ask_all(std::move(requests));
    std::vector<outcome<node_contents>> all;
    auto next = replies.begin();
    for (const std::string& path : paths) {
        const auto& first = *next++;
        const auto& last = asks_twice ? *next++ : first;
        if (!first || !last) {
            all.emplace_back(failed((first ? last : first).error(), path));
            continue;
        }
        jute::reader in{first->body};
        jute::reader data{last->body};
        get_node_response node;
        shows_modes() ? in(node) : read_without_extensions(in, asks_twice ? &data : nullptr, node);
        all.push_back(
            in.ok() && data.ok() ? outcome<node_contents>{contents_of(node)}
                                 : failed(client::error::bad_reply, path)
        );
    }
    return all;
}

commit_result node_server::commit(std::span<const write_step> steps) {
    return commit_all({steps}).front();
}

std::vector<commit_result>
node_server::commit_all(const std::vector<std::span<const write_step>>& transactions) {
    std::vector<operation::raw> requests;
    std::vector<opcode> types;
    requests.reserve(transactions.size());
    types.reserve(transactions.size());
    for (const std::span<const write_step> steps : transactions) {
        types.push_back(requests.emplace_back(request_of(steps)).type);
    }
    std::vector<commit_result> results;
    for (const auto& reply : session_.ask_all(std::move(requests))) {
        const bool is_multi = types[results.size()] == opcode::multi;
        if (!reply) {
            results.push_back(
                {reply.error(), is_multi ? std::nullopt : std::optional<std::size_t>{0}}
            );
        } else {
            results.push_back(is_multi ? result_of_multi(reply->body) : commit_result{});
        }
    }
    return results;
}

outcome<> node_server::poll() {
    session_.loop().run_ready();
    const wait_end end = session_.loop().run_for({}, [] { return false; });
    return end == wait_end::interrupted
               ? failed_with(std::make_error_code(std::errc::interrupted), {})
               : outcome<>{};
}

std::string node_server::to_server(const std::string& path) const {
    return chroot_.to_server(path);
}

std::string node_server::to_user(const std::string& path) const {
    return chroot_.to_program(path);
}

unexpected<failure> node_server::failed(const std::error_code& why, const std::string& path) const {
    return failed_with(why, to_user(path));
}

std::string_view node_server::without_extensions() const {
    return shows_modes() ? "an ensemble with a member before Conclave 0.6.0"
                         : "a ZooKeeper server, or a Conclave server before 0.6.0,";
}

std::size_t node_server::batch_size_max() const {
    constexpr std::size_t usual = std::size_t{512} << 10U; // half the default of jute.maxbuffer
    const std::size_t limit = limits_ ? static_cast<std::size_t>(limits_->request_size_max) : usual;
    return std::min(usual, limit - std::min(limit, multi_overhead));
}

bool is_reserved(std::string_view path) {
    return path == "/" || path == "/zookeeper" || path == "/zookeeper/config" ||
           path == "/zookeeper/quota";
}

} // namespace conclave::shell
