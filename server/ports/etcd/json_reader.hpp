/// Reads messages from JSON, by the rules that protobuf has for it.
#pragma once

#include "server/core/etcd/kv/messages/wire.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/result.hpp>

#include <nlohmann/json_fwd.hpp>

#include <span>

namespace conclave::etcd {

/// The steps that need the JSON library, so that only one file includes it. They throw a
/// `json_mismatch` if the value is not what a field of that name may have.
namespace json_value {

/// A sentence for the sender of the text.
struct json_mismatch {
    bytes text;
};

/// The field by its name in protobuf or by its name in JSON ("range_end", "rangeEnd"). Null if
/// there is none, or if it is null.
[[nodiscard]] nlohmann::json* find(nlohmann::json& in, const char* name);

[[nodiscard]] bool to_bool(const nlohmann::json& from, const char* name);
[[nodiscard]] std::int64_t to_signed(const nlohmann::json& from, const char* name);
[[nodiscard]] std::uint64_t to_unsigned(const nlohmann::json& from, const char* name);

/// The number of an enumerator, which is given as such or by its name.
[[nodiscard]] std::int32_t
to_enumerator(const nlohmann::json& from, const char* name, std::span<const bytes_view> names);

/// Both are views of `from`, which is decoded in place.
[[nodiscard]] bytes_view to_bytes(nlohmann::json& from, const char* name);
[[nodiscard]] bytes_view to_text(nlohmann::json& from, const char* name);

void must_be_object(const nlohmann::json& from, const char* name);
void for_each_element(
    nlohmann::json& from, const char* name, function_ref<void(nlohmann::json&)> use
);

/// @return what `use` makes of the value in `text`, or why it cannot.
[[nodiscard]] result<bytes, bytes> parse(bytes_view text, function_ref<bytes(nlohmann::json&)> use);

} // namespace json_value

/// An archive that reads the fields of a message from an object. Fields that the message does not
/// list are ignored.
class json_reader {
public:
    explicit json_reader(nlohmann::json& from) : from_(from) {}

    template <class Value>
    void operator()(std::uint32_t /*number*/, const char* name, Value&& value) {
        if (nlohmann::json* const found = json_value::find(from_, name)) {
            read(*found, name, value);
        }
    }

    template <class Message>
    requires kv::wire::message<Message, json_reader>

    static void read(nlohmann::json& from, const char* name, Message& value) {
        json_value::must_be_object(from, name);
        json_reader fields{from};
        Message::fields(fields, value);
    }

private:
    static void read(nlohmann::json& from, const char* name, bool& value) {
        value = json_value::to_bool(from, name);
    }

    static void read(nlohmann::json& from, const char* name, std::int64_t& value) {
        value = json_value::to_signed(from, name);
    }

    static void read(nlohmann::json& from, const char* name, std::uint64_t& value) {
        value = json_value::to_unsigned(from, name);
    }

    template <class Enumeration>
    requires std::is_enum_v<Enumeration>

    static void read(nlohmann::json& from, const char* name, Enumeration& value) {
        static constexpr auto names = names_of(Enumeration{});
        value = static_cast<Enumeration>(json_value::to_enumerator(from, name, names));
    }

    static void read(nlohmann::json& from, const char* name, bytes_view& value) {
        value = json_value::to_bytes(from, name);
    }

    static void read(nlohmann::json& from, const char* name, kv::text_view& value) {
        value.value = json_value::to_text(from, name);
    }

    template <class Message>
    static void read(nlohmann::json& from, const char* name, std::optional<Message>& value) {
        read(from, name, value.emplace());
    }

    template <class Element>
    static void read(nlohmann::json& from, const char* name, std::vector<Element>& values) {
        json_value::for_each_element(from, name, [&](nlohmann::json& each) {
            read(each, name, values.emplace_back());
        });
    }

    template <class Alternative, class Variant>
    static void read(
        nlohmann::json& from,
        const char* name,
        const kv::one_of_reference<Alternative, Variant>& value
    ) {
        read(from, name, value.in.template emplace<Alternative>());
    }

    nlohmann::json& from_;
};

/// @return the message in protobuf, or a sentence that says what is wrong with `json`.
template <class Message>
[[nodiscard]] result<bytes, bytes> encode_json(bytes_view json) {
    return json_value::parse(json, [](nlohmann::json& parsed) {
        Message message;
        json_reader::read(parsed, "", message);
        return kv::encode(message);
    });
}

} // namespace conclave::etcd
