/// Converts an answer from protobuf to JSON, in parts.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/ports/etcd/json_writer.hpp"

#include <utility>

namespace conclave::etcd {

/// Hundreds of megabytes in one go would hold the thread for seconds. So a large message is
/// converted field by field, in the order of the wire, and a small one as a whole.
///
/// It relies on the form of this server's answers: their pieces end between fields, the elements of
/// a repeated field are adjacent and not packed, and no other field occurs twice.
class json_conversion {
public:
    static constexpr std::size_t whole_size_max = std::size_t{256} << 10U;

    template <class Answer>
    [[nodiscard]] static json_conversion of(kv::call_output answer) {
        return {std::move(answer), type_of<Answer>};
    }

    /// Appends text until `to` has at least `size` bytes, and at most one small message or one
    /// value more. Only the call that appends the last byte returns true; none may follow it.
    [[nodiscard]] bool append_to(bytes& to, std::size_t size);

    /// Bytes of protobuf that it still holds.
    [[nodiscard]] std::size_t memory_size() const { return memory_size_; }

private:
    struct message_type {
        void (*write_whole)(bytes& to, bytes_view encoded);
        void (*write_field)(json_conversion& within, bytes& to);
    };

    struct open_message {
        const message_type* type;
        protozero::pbf_reader rest;
        std::uint32_t last_field = 0; ///< the number of the last one that was written; 0: none
        bool is_in_array = false;
    };

    /// An archive that converts one field, if it is listed.
    struct field_converter {
        json_conversion& within;
        bytes& to;
        protozero::pbf_reader in; ///< at the value of that field

        template <class Value>
        void operator()(std::uint32_t number, const char* name, const Value& kind) {
            if (number != in.tag()) {
                return;
            }
            if constexpr (requires { kind.capacity(); }) { // also a `recursive_vector`
                convert(name, typename Value::value_type{}, true);
            } else {
                convert(name, kind, false);
            }
        }

        template <class Message>
        void convert(const char* name, const std::optional<Message>& /*kind*/, bool is_element) {
            convert(name, Message{}, is_element);
        }

        template <class Alternative, class Variant>
        void convert(
            const char* name,
            const kv::one_of_reference<Alternative, Variant>& /*kind*/,
            bool is_element
        ) {
            convert(name, Alternative{}, is_element);
        }

        template <class Value>
        void convert(const char* name, const Value& /*kind*/, bool is_element) {
            within.begin_field(to, in.tag(), name, is_element);
            if constexpr (kv::wire::message<Value, field_converter>) {
                const protozero::data_view content = in.get_view();
                within.begin_message(to, type_of<Value>, {content.data(), content.size()});
            } else {
                Value value{};
                kv::wire::field_reader{in, 0}(in.tag(), name, value);
                json_writer::write_value(to, value);
            }
        }
    };

    template <class Message>
    static void write_whole(bytes& to, bytes_view encoded) {
        // The answer to the deepest Txn has one level more than a request may have: its header.
        constexpr int depth_at_start = -1;
        Message decoded;
        kv::wire::read_message({encoded.data(), encoded.size()}, decoded, depth_at_start);
        json_writer::write_message(to, decoded);
    }

    template <class Message>
    static void write_field(json_conversion& within, bytes& to) {
        field_converter archive{within, to, within.open_.back().rest};
        within.open_.back().rest.skip();
        const Message kinds{};
        Message::fields(archive, kinds);
    }

    template <class Message>
    static constexpr message_type type_of{write_whole<Message>, write_field<Message>};

    json_conversion(kv::call_output answer, const message_type& type);

    void begin_field(bytes& to, std::uint32_t number, const char* name, bool is_element);
    void begin_message(bytes& to, const message_type& type, bytes_view encoded);
    [[nodiscard]] bool try_next_piece();

    const message_type* type_;
    std::size_t memory_size_;
    std::vector<std::shared_ptr<const bytes>> pieces_; ///< the current one is the last
    std::vector<open_message> open_;                   ///< the innermost one is the last
};

} // namespace conclave::etcd
