/// Reads and writes Protocol Buffers, the serialization format of etcd's API.
///
/// A message lists its fields once, in `fields`, with the number that it has on the wire and the
/// name that JSON has. Archives read and write all formats from that list:
///
///     struct compaction_request {
///         std::int64_t revision{};
///         bool physical{};
///
///         static void fields(auto& archive, auto& message) {
///             archive(1, "revision", message.revision);
///             archive(2, "physical", message.physical);
///         }
///     };
///
/// Messages hold views of what they were read from. Fields of a type: integers and enumerations,
/// `bool`, `bytes_view`, `text_view` (the same bytes on the wire, but not in JSON), messages,
/// `std::optional` of a message, `std::vector` of any of them, and `one_of` for a oneof.
#pragma once

#include <conclave/types.hpp>

#include <concepts>
#include <cstdint>
#include <optional>
#include <protozero/buffer_string.hpp>
#include <protozero/pbf_reader.hpp>
#include <protozero/varint.hpp>
#include <type_traits>
#include <variant>
#include <vector>

namespace conclave::kv {

/// A `string` field. JSON shows it as it is, and a `bytes` field in base64.
struct text_view {
    bytes_view value;

    friend bool operator==(const text_view&, const text_view&) = default;
};

/// One alternative of a oneof, which is a `std::variant` whose first alternative is
/// `std::monostate`. To be listed once for each alternative.
template <class Alternative, class Variant>
struct one_of_reference {
    using alternative = Alternative;
    Variant& in;
};

template <class Alternative, class Variant>
[[nodiscard]] one_of_reference<Alternative, Variant> one_of(Variant& in) {
    return {in};
}

namespace wire {

template <class Message, class Archive>
concept message = requires(Archive& archive, Message& value) {
    Message::fields(archive, value);
};

/// Messages may nest that deep: a Txn in a Txn, and so on.
inline constexpr int depth_max = 100;

template <class Message>
void read_message(protozero::pbf_reader in, Message& into, int depth);

/// An archive that reads the current field of `in`, if it is the one that is listed.
class field_reader {
public:
    field_reader(protozero::pbf_reader& in, int depth) : in_(in), depth_(depth) {}

    template <class Value>
    void operator()(std::uint32_t number, const char* /*name*/, Value&& value) {
        if (!is_taken_ && in_.tag() == number) {
            is_taken_ = true;
            read(value);
        }
    }

    /// False: the message does not list the field.
    [[nodiscard]] bool is_taken() const { return is_taken_; }

private:
    template <class Number>
    requires std::integral<Number> || std::is_enum_v<Number>

    void read(Number& value) {
        expect(protozero::pbf_wire_type::varint);
        value = static_cast<Number>(in_.get_uint64());
    }

    void read(bool& value) {
        expect(protozero::pbf_wire_type::varint);
        value = in_.get_uint64() != 0;
    }

    void read(bytes_view& value) {
        expect(protozero::pbf_wire_type::length_delimited);
        const protozero::data_view content = in_.get_view();
        value = {content.data(), content.size()};
    }

    void read(text_view& value) { read(value.value); }

    template <class Message>
    requires message<Message, field_reader>

    void read(Message& value) {
        expect(protozero::pbf_wire_type::length_delimited);
        read_message(in_.get_message(), value, depth_ + 1);
    }

    template <class Message>
    void read(std::optional<Message>& value) {
        read(value ? *value : value.emplace());
    }

    /// Numbers may stand one by one or packed, whatever the definition says.
    template <class Element>
    void read(std::vector<Element>& values) {
        constexpr bool is_number = std::is_integral_v<Element> || std::is_enum_v<Element>;
        if constexpr (is_number) {
            if (in_.wire_type() == protozero::pbf_wire_type::length_delimited) {
                for (const std::uint64_t each : in_.get_packed_uint64()) {
                    values.push_back(static_cast<Element>(each));
                }
                return;
            }
        }
        read(values.emplace_back());
    }

    template <class Alternative, class Variant>
    void read(const one_of_reference<Alternative, Variant>& value) {
        if (!std::holds_alternative<Alternative>(value.in)) {
            value.in.template emplace<Alternative>();
        }
        read(std::get<Alternative>(value.in));
    }

    void expect(protozero::pbf_wire_type type) const {
        if (in_.wire_type() != type) {
            throw protozero::unknown_pbf_wire_type_exception{};
        }
    }

    protozero::pbf_reader& in_;
    int depth_;
    bool is_taken_ = false;
};

template <class Message>
void read_message(protozero::pbf_reader in, Message& into, int depth) {
    if (depth > depth_max) {
        throw protozero::invalid_length_exception{};
    }
    while (in.next()) {
        field_reader archive{in, depth};
        Message::fields(archive, into);
        if (!archive.is_taken()) {
            in.skip();
        }
    }
}

/// An archive that adds up what the fields take. Fields with their default value take nothing,
/// except messages that are present.
class size_counter {
public:
    template <class Value>
    void operator()(std::uint32_t number, const char* /*name*/, const Value& value) {
        add(number, value);
    }

    [[nodiscard]] std::size_t size() const { return size_; }

private:
    static std::size_t size_of_varint(std::uint64_t value) {
        return static_cast<std::size_t>(protozero::length_of_varint(value));
    }

    template <class Number>
    requires std::integral<Number> || std::is_enum_v<Number>

    void add(std::uint32_t number, Number value, bool even_zero = false) {
        if (value != Number{} || even_zero) {
            size_ += size_of_varint(number << 3U) +
                     size_of_varint(static_cast<std::uint64_t>(static_cast<std::int64_t>(value)));
        }
    }

    void add_content(std::uint32_t number, std::size_t size) {
        size_ += size_of_varint(number << 3U) + size_of_varint(size) + size;
    }

    void add(std::uint32_t number, bytes_view value, bool even_empty = false) {
        if (!value.empty() || even_empty) {
            add_content(number, value.size());
        }
    }

    void add(std::uint32_t number, const text_view& value, bool even_empty = false) {
        add(number, value.value, even_empty);
    }

    template <class Message>
    requires message<const Message, size_counter>

    void add(std::uint32_t number, const Message& value, bool /*even_empty*/ = false) {
        size_counter content;
        Message::fields(content, value);
        add_content(number, content.size());
    }

    template <class Message>
    void add(std::uint32_t number, const std::optional<Message>& value) {
        if (value) {
            add(number, *value);
        }
    }

    template <class Element>
    void add(std::uint32_t number, const std::vector<Element>& values) {
        for (const Element& each : values) {
            add(number, each, true);
        }
    }

    template <class Alternative, class Variant>
    void add(std::uint32_t number, const one_of_reference<Alternative, Variant>& value) {
        if (const auto* held = std::get_if<Alternative>(&value.in)) {
            add(number, *held, true);
        }
    }

    std::size_t size_ = 0;
};

/// An archive that appends the fields, in the order in which they are listed.
class field_writer {
public:
    explicit field_writer(bytes& out) : out_(out) {}

    template <class Value>
    void operator()(std::uint32_t number, const char* /*name*/, const Value& value) {
        write(number, value);
    }

private:
    void write_varint(std::uint64_t value) { protozero::add_varint_to_buffer(&out_, value); }

    void write_tag(std::uint32_t number, protozero::pbf_wire_type type) {
        write_varint((number << 3U) | static_cast<std::uint32_t>(type));
    }

    template <class Number>
    requires std::integral<Number> || std::is_enum_v<Number>

    void write(std::uint32_t number, Number value, bool even_zero = false) {
        if (value != Number{} || even_zero) {
            write_tag(number, protozero::pbf_wire_type::varint);
            write_varint(static_cast<std::uint64_t>(static_cast<std::int64_t>(value)));
        }
    }

    void write(std::uint32_t number, bytes_view value, bool even_empty = false) {
        if (!value.empty() || even_empty) {
            write_tag(number, protozero::pbf_wire_type::length_delimited);
            write_varint(value.size());
            out_ += value;
        }
    }

    void write(std::uint32_t number, const text_view& value, bool even_empty = false) {
        write(number, value.value, even_empty);
    }

    template <class Message>
    requires message<const Message, field_writer>

    void write(std::uint32_t number, const Message& value, bool /*even_empty*/ = false) {
        size_counter content;
        Message::fields(content, value);
        write_tag(number, protozero::pbf_wire_type::length_delimited);
        write_varint(content.size());
        Message::fields(*this, value);
    }

    template <class Message>
    void write(std::uint32_t number, const std::optional<Message>& value) {
        if (value) {
            write(number, *value);
        }
    }

    template <class Element>
    void write(std::uint32_t number, const std::vector<Element>& values) {
        for (const Element& each : values) {
            write(number, each, true);
        }
    }

    template <class Alternative, class Variant>
    void write(std::uint32_t number, const one_of_reference<Alternative, Variant>& value) {
        if (const auto* held = std::get_if<Alternative>(&value.in)) {
            write(number, *held, true);
        }
    }

    bytes& out_;
};

} // namespace wire

/// @return nothing if `encoded` is no such message. Views in it are views of `encoded`. Unknown
/// fields are passed over, except those that `normalized` removes.
template <class Message>
[[nodiscard]] std::optional<Message> decode(bytes_view encoded) {
    std::optional<Message> read{std::in_place};
    try {
        wire::read_message(protozero::pbf_reader{encoded.data(), encoded.size()}, *read, 0);
    } catch (const protozero::exception&) {
        read.reset();
    }
    return read;
}

/// The number of bytes that `append` appends.
template <class Message>
[[nodiscard]] std::size_t encoded_size(const Message& from) {
    wire::size_counter size;
    Message::fields(size, from);
    return size.size();
}

template <class Message>
void append(bytes& to, const Message& from) {
    wire::field_writer out{to};
    Message::fields(out, from);
}

template <class Message>
[[nodiscard]] bytes encode(const Message& from) {
    bytes out;
    out.reserve(encoded_size(from));
    append(out, from);
    return out;
}

/// Appends one field of a larger message, such as an element of a repeated one.
template <class Value>
void append_field(bytes& to, std::uint32_t number, const Value& value) {
    wire::field_writer{to}(number, "", value);
}

} // namespace conclave::kv
