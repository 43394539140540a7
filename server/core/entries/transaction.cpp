#include "server/core/entries/transaction.hpp"

#include <algorithm>

namespace conclave::entries {

namespace {

enum class action_tag : std::uint8_t {
    tree_changes = 1,
    open_session = 2,
    close_session = 3,
    failure = 4,
    close_session_unnamed = 5,
    order = 6,
    /// The same with rules from 2 on. Versions that know only rules 1 would skip such an order and
    /// diverge. An unknown tag stops them instead.
    later_order = 7,
    open_zookeeper_session = 8,
};

action_tag tag_of(const kv::order& what) {
    return what.rules > 1 ? action_tag::later_order : action_tag::order;
}

struct action_writer {
    jute::writer& to;

    void tag(action_tag value) const { to.write(static_cast<std::uint8_t>(value)); }

    void operator()(const tree_changes& what) const {
        tag(action_tag::tree_changes);
        to.write(static_cast<std::int32_t>(what.changes.size()));
        for (const tree::change& change : what.changes) {
            tree::encode(to, change);
        }
    }

    void operator()(const open_session& what) const {
        tag(what.has_zookeeper_password ? action_tag::open_zookeeper_session
                                        : action_tag::open_session);
        to(what.id, what.timeout_ms);
    }

    void operator()(const close_session& what) const {
        if (what.are_named) {
            tag(action_tag::close_session);
            to(what.id, what.ephemerals);
        } else {
            tag(action_tag::close_session_unnamed);
            to(what.id);
        }
    }

    void operator()(const failure& what) const {
        tag(action_tag::failure);
        to.write(static_cast<std::int32_t>(what.error));
        to.write(static_cast<std::int32_t>(what.operations.size()));
        for (const errc code : what.operations) {
            to.write(static_cast<std::int32_t>(code));
        }
    }

    void operator()(const kv::order& what) const {
        tag(tag_of(what));
        to(what.rules, static_cast<std::uint8_t>(what.what), what.user, what.request);
    }
};

/// About what a transaction takes, not less for the usual ones, so that its buffer need not grow.
std::size_t size_hint(const transaction& what) {
    constexpr std::size_t fixed = 64;
    std::size_t size = fixed;
    if (const auto* changes = std::get_if<tree_changes>(&what.what)) {
        for (const tree::change& each : changes->changes) {
            size += fixed + tree::size_of_texts(each);
        }
    } else if (const auto* order = std::get_if<kv::order>(&what.what)) {
        size += order->user.size() + order->request.size();
    }
    return size;
}

tree_changes read_tree_changes(jute::reader& in) {
    tree_changes what;
    std::int32_t count = 0;
    in(count);
    // Each change has at least one byte.
    what.changes.reserve(std::min(static_cast<std::size_t>(std::max(count, 0)), in.rest().size()));
    for (std::int32_t index = 0; in.ok() && index < count; ++index) {
        if (std::optional<tree::change> change = tree::decode_change(in)) {
            what.changes.push_back(std::move(*change));
        }
    }
    return what;
}

open_session read_open_session(jute::reader& in, bool has_zookeeper_password) {
    open_session what;
    what.has_zookeeper_password = has_zookeeper_password;
    in(what.id, what.timeout_ms);
    return what;
}

close_session read_close_session(jute::reader& in) {
    close_session what;
    in(what.id, what.ephemerals);
    return what;
}

close_session read_close_session_unnamed(jute::reader& in) {
    close_session what;
    what.are_named = false;
    in(what.id);
    return what;
}

failure read_failure(jute::reader& in) {
    std::int32_t error = 0;
    std::vector<std::int32_t> operations;
    in(error, operations);
    failure what{static_cast<errc>(error), {}};
    for (const std::int32_t code : operations) {
        what.operations.push_back(static_cast<errc>(code));
    }
    return what;
}

kv::order read_order(jute::reader& in) {
    kv::order what;
    std::uint8_t method = 0;
    in(what.rules, method, what.user, what.request);
    what.what = static_cast<kv::method>(method);
    return what;
}

std::optional<action> read_action(jute::reader& in) {
    std::uint8_t tag = 0;
    in(tag);
    switch (static_cast<action_tag>(tag)) {
    case action_tag::tree_changes:
        return read_tree_changes(in);
    case action_tag::open_session:
        return read_open_session(in, false);
    case action_tag::open_zookeeper_session:
        return read_open_session(in, true);
    case action_tag::close_session:
        return read_close_session(in);
    case action_tag::failure:
        return read_failure(in);
    case action_tag::close_session_unnamed:
        return read_close_session_unnamed(in);
    case action_tag::order:
    case action_tag::later_order: {
        const kv::order read = read_order(in);
        const bool fits =
            tag_of(read) == static_cast<action_tag>(tag) && read.rules <= kv::rules_of_access;
        return fits ? std::optional<action>{read} : std::nullopt;
    }
    }
    return std::nullopt;
}

} // namespace

bytes encode(const transaction& from) {
    bytes out;
    out.reserve(size_hint(from));
    jute::writer to{out};
    to(from.session);
    std::visit(action_writer{to}, from.what);
    return out;
}

std::optional<transaction> decode_transaction(bytes_view body) {
    jute::reader in{body};
    transaction read;
    in(read.session);
    std::optional<action> what = read_action(in);
    if (!what || !in.ok() || !in.rest().empty()) {
        return std::nullopt;
    }
    read.what = std::move(*what);
    return read;
}

bool is_of_etcd(bytes_view body) {
    session_id session;
    std::uint8_t number = 0;
    jute::reader{body}(session, number);
    const auto tag = static_cast<action_tag>(number);
    return tag == action_tag::order || tag == action_tag::later_order ||
           (tag == action_tag::failure && session == session_id{});
}

} // namespace conclave::entries
