/// Writes messages as JSON, by the rules that protobuf has for it.
#pragma once

#include "server/core/etcd/kv/messages/wire.hpp"

#include <fmt/format.h>

namespace conclave::etcd {

/// Appends a JSON string, quotes included. Bytes that are not UTF-8 become U+FFFD.
void append_json_string(bytes& to, bytes_view text);

/// An archive that appends the fields of a message to a text. No field with its default value is
/// written, 64-bit integers are strings, and `bytes` are in base64.
///
/// The text grows directly, without a tree of values: a Range may answer with 100,000 keys.
class json_writer {
public:
    explicit json_writer(bytes& to) : to_(to) {}

    template <class Value>
    void operator()(std::uint32_t /*number*/, const char* name, const Value& value) {
        add(name, value);
    }

    /// Appends a whole message.
    template <class Message>
    static void write_message(bytes& to, const Message& from) {
        to += '{';
        json_writer fields{to};
        Message::fields(fields, from);
        to += '}';
    }

    /// Appends a value without a name, also a default one.
    static void write_value(bytes& to, const auto& value) { json_writer{to}.write(value); }

private:
    template <class Value>
    void add(const char* name, const Value& value) {
        if constexpr (std::is_arithmetic_v<Value> || std::is_enum_v<Value>) {
            if (value == Value{}) {
                return;
            }
        } else if constexpr (requires { value.empty(); }) {
            if (value.empty()) {
                return;
            }
        } else if constexpr (std::is_same_v<Value, kv::text_view>) {
            if (value.value.empty()) {
                return;
            }
        }
        begin_field(name);
        write(value);
    }

    template <class Message>
    void add(const char* name, const std::optional<Message>& value) {
        if (value) {
            add(name, *value);
        }
    }

    template <class Alternative, class Variant>
    void add(const char* name, const kv::one_of_reference<Alternative, Variant>& value) {
        if (const auto* held = std::get_if<Alternative>(&value.in)) {
            begin_field(name);
            write(*held);
        }
    }

    void begin_field(const char* name);

    void write(bool value) { to_ += value ? "true" : "false"; }

    template <std::integral Number>
    void write(Number value) {
        const fmt::format_int digits{value};
        const bytes_view quote = sizeof(Number) > sizeof(std::int32_t) ? "\"" : "";
        to_.append(quote).append(digits.data(), digits.size()).append(quote);
    }

    template <class Enumeration>
    requires std::is_enum_v<Enumeration>

    void write(Enumeration value) {
        constexpr auto names = names_of(Enumeration{});
        const auto index = static_cast<std::size_t>(value);
        if (index < names.size()) {
            append_json_string(to_, names[index]);
        } else {
            write(static_cast<std::int32_t>(value));
        }
    }

    void write(bytes_view value);

    void write(const kv::text_view& value) { append_json_string(to_, value.value); }

    template <class Message>
    requires kv::wire::message<const Message, json_writer>

    void write(const Message& value) { write_message(to_, value); }

    template <class Element>
    void write(const std::vector<Element>& values) {
        char separator = '[';
        for (const Element& each : values) {
            to_ += std::exchange(separator, ',');
            write(each);
        }
        to_ += ']';
    }

    bytes& to_;
    bool has_fields_ = false;
};

} // namespace conclave::etcd
