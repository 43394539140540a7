#include "server/core/etcd/kv/messages/normalization.hpp"

#include "server/core/etcd/kv/messages/auth_messages.hpp"
#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/lock_messages.hpp"
#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"

#include <utility>

namespace conclave::kv {

namespace {

enum class wire_type : std::uint8_t { varint, fixed64, sized, group_start, group_end, fixed32 };

/// One field as it is encoded. protozero's reader cannot be used for this: it refuses groups and
/// reserved numbers.
struct encoded_field {
    std::uint64_t number{};
    wire_type type{};
    bytes_view whole{};
    bytes_view length{};  ///< of a sized field: the varint before its content
    bytes_view content{}; ///< of a sized field
};

bytes_view take_bytes(bytes_view& rest, std::uint64_t size) {
    if (size > rest.size()) {
        throw protozero::end_of_buffer_exception{};
    }
    const bytes_view taken = rest.substr(0, size);
    rest.remove_prefix(size);
    return taken;
}

std::uint64_t take_varint(bytes_view& rest) {
    const char* next = rest.data();
    const std::uint64_t value = protozero::decode_varint(&next, rest.data() + rest.size());
    rest.remove_prefix(static_cast<std::size_t>(next - rest.data()));
    return value;
}

encoded_field take_field(bytes_view& rest, int depth);

void skip_group(bytes_view& rest, std::uint64_t number, int depth) {
    encoded_field inner;
    do {
        inner = take_field(rest, depth + 1);
    } while (inner.type != wire_type::group_end);
    if (inner.number != number) {
        throw protozero::invalid_tag_exception{};
    }
}

/// @throws protozero::exception if `rest` does not begin with a field or with the end of a group
encoded_field take_field(bytes_view& rest, int depth) {
    constexpr std::uint64_t number_max = (1U << 29U) - 1;
    const bytes_view start = rest;
    const std::uint64_t tag = take_varint(rest);
    encoded_field field{tag >> 3U, static_cast<wire_type>(tag & 7U)};
    if (field.number == 0 || field.number > number_max || field.type > wire_type::fixed32 ||
        depth > wire::depth_max) {
        throw protozero::invalid_tag_exception{};
    }
    switch (field.type) {
    case wire_type::varint:
        take_varint(rest);
        break;
    case wire_type::fixed64:
        take_bytes(rest, sizeof(std::uint64_t));
        break;
    case wire_type::fixed32:
        take_bytes(rest, sizeof(std::uint32_t));
        break;
    case wire_type::sized: {
        field.length = rest;
        const std::uint64_t size = take_varint(rest);
        field.length.remove_suffix(rest.size());
        field.content = take_bytes(rest, size);
        break;
    }
    case wire_type::group_start:
        skip_group(rest, field.number, depth);
        break;
    case wire_type::group_end:
        break;
    }
    field.whole = start.substr(0, start.size() - rest.size());
    return field;
}

class field_filter;

/// The wire types that a message accepts for one of its fields.
struct field_rule {
    bool takes_varint = false;
    bool takes_sized = false;
    void (field_filter::*filter_content)(bytes_view, int) = nullptr; ///< null unless a message
};

/// Copies a request without the unwanted fields. Nothing is copied before the first of them.
class field_filter {
public:
    explicit field_filter(bytes_view request) : request_(request) {}

    /// `message` is a part of the request. @throws protozero::exception if it is malformed
    template <class Message>
    void filter(bytes_view message, int depth);

    [[nodiscard]] bool has_removed() const { return removed_size_ != 0; }

    [[nodiscard]] bytes take() {
        kept_ += request_.substr(kept_.size() + removed_size_);
        return std::move(kept_);
    }

private:
    /// The place of `part` in the result. Precondition: nothing after it is removed yet.
    [[nodiscard]] std::size_t place_of(bytes_view part) const {
        return static_cast<std::size_t>(part.data() - request_.data()) - removed_size_;
    }

    void remove(bytes_view field) {
        kept_ += request_.substr(kept_.size() + removed_size_, place_of(field) - kept_.size());
        removed_size_ += field.size();
    }

    void filter_inner(const encoded_field& field, const field_rule& rule, int depth) {
        const std::size_t place = place_of(field.length);
        const std::size_t removed_before = removed_size_;
        (this->*rule.filter_content)(field.content, depth + 1);
        if (removed_size_ == removed_before) {
            return;
        }
        // The new length keeps the width of the old one, so that the content need not move.
        std::size_t size = field.content.size() - (removed_size_ - removed_before);
        for (std::size_t index = 0; index < field.length.size(); ++index, size >>= 7U) {
            const bool is_last = index + 1 == field.length.size();
            kept_[place + index] = static_cast<char>((size & 0x7fU) | (is_last ? 0U : 0x80U));
        }
    }

    bytes_view request_;
    bytes kept_; ///< the result, up to the last field that was removed
    std::size_t removed_size_ = 0;
};

/// An archive that finds the rule for one field number.
class rule_finder {
public:
    explicit rule_finder(std::uint64_t number) : number_(number) {}

    template <class Value>
    void operator()(std::uint32_t number, const char* /*name*/, const Value& /*value*/) {
        if (number == number_) {
            found_ = rule_of<Value>();
        }
    }

    /// Nothing: the message does not list the field.
    [[nodiscard]] const std::optional<field_rule>& found() const { return found_; }

private:
    template <class Value>
    static field_rule rule_of() {
        if constexpr (std::is_integral_v<Value> || std::is_enum_v<Value>) {
            return {.takes_varint = true};
        } else if constexpr (std::is_same_v<Value, bytes_view> || std::is_same_v<Value, text_view>) {
            return {.takes_sized = true};
        } else if constexpr (requires { typename Value::alternative; }) {
            return rule_of<typename Value::alternative>();
        } else if constexpr (requires { typename Value::value_type; }) { // optional or repeated
            field_rule rule = rule_of<typename Value::value_type>();
            rule.takes_sized = true; // numbers may be packed
            return rule;
        } else {
            return {.takes_sized = true, .filter_content = &field_filter::filter<Value>};
        }
    }

    std::uint64_t number_;
    std::optional<field_rule> found_;
};

bool is_readable(const encoded_field& field, const std::optional<field_rule>& rule) {
    constexpr std::uint64_t reserved_first = 19'000;
    constexpr std::uint64_t reserved_last = 19'999;
    if (rule) {
        return field.type == wire_type::varint
                   ? rule->takes_varint
                   : field.type == wire_type::sized && rule->takes_sized;
    }
    return field.type != wire_type::group_start &&
           (field.number < reserved_first || field.number > reserved_last);
}

template <class Message>
void field_filter::filter(bytes_view message, int depth) {
    const Message blank{};
    while (!message.empty()) {
        const encoded_field field = take_field(message, depth);
        if (field.type == wire_type::group_end) {
            throw protozero::invalid_tag_exception{};
        }
        rule_finder rules{field.number};
        Message::fields(rules, blank);
        const std::optional<field_rule>& rule = rules.found();
        if (!is_readable(field, rule)) {
            remove(field.whole);
        } else if (rule && rule->filter_content != nullptr) {
            filter_inner(field, *rule, depth);
        }
    }
}

/// Each method has the message that the service decodes its request as.
void filter_request(field_filter& with, method what, bytes_view request) {
    switch (what) {
    case method::range:
    case method::range_stream:
        return with.filter<range_request>(request, 0);
    case method::put:
        return with.filter<put_request>(request, 0);
    case method::delete_range:
        return with.filter<delete_range_request>(request, 0);
    case method::txn:
        return with.filter<txn_request>(request, 0);
    case method::compact:
        return with.filter<compaction_request>(request, 0);
    case method::watch:
        return with.filter<watch_request>(request, 0);
    case method::lease_grant:
        return with.filter<lease_grant_request>(request, 0);
    case method::lease_revoke:
    case method::lease_keep_alive:
        return with.filter<lease_request>(request, 0);
    case method::lease_time_to_live:
        return with.filter<lease_time_to_live_request>(request, 0);
    case method::lock:
    case method::campaign:
        return with.filter<campaign_request>(request, 0);
    case method::proclaim:
    case method::resign:
        return with.filter<proclaim_request>(request, 0);
    case method::unlock:
    case method::leader:
    case method::observe:
        return with.filter<leader_request>(request, 0);
    case method::authenticate:
        return with.filter<authenticate_request>(request, 0);
    case method::user_add:
        return with.filter<user_add_request>(request, 0);
    case method::user_change_password:
        return with.filter<password_change_request>(request, 0);
    case method::user_get:
    case method::user_delete:
    case method::role_add:
        return with.filter<name_request>(request, 0);
    case method::user_grant:
        return with.filter<user_grant_request>(request, 0);
    case method::user_revoke:
        return with.filter<user_revoke_request>(request, 0);
    case method::role_get:
    case method::role_delete:
        return with.filter<role_request>(request, 0);
    case method::role_grant:
        return with.filter<role_grant_request>(request, 0);
    case method::role_revoke:
        return with.filter<role_revoke_request>(request, 0);
    case method::member_list:
        return with.filter<member_list_request>(request, 0);
    case method::member_add:
        return with.filter<member_add_request>(request, 0);
    case method::member_remove:
    case method::member_update:
    case method::member_promote:
        return with.filter<member_request>(request, 0);
    case method::alarm:
        return with.filter<alarm_request>(request, 0);
    case method::hash_kv:
        return with.filter<hash_request>(request, 0);
    case method::move_leader:
        return with.filter<move_leader_request>(request, 0);
    case method::downgrade:
        return with.filter<downgrade_request>(request, 0);
    default:
        return with.filter<empty_request>(request, 0);
    }
}

} // namespace

bytes normalized(method what, bytes request) {
    field_filter filter{request};
    try {
        filter_request(filter, what, request);
    } catch (const protozero::exception&) {
        return request; // the service refuses it, after it has checked the login
    }
    return filter.has_removed() ? filter.take() : std::move(request);
}

} // namespace conclave::kv
