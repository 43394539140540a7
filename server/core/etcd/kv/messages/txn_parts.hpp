/// Reads a Txn piece by piece.
///
/// A message of 2 MiB may hold a million operations, and a decoded one takes a hundred bytes. So a
/// Txn is examined in its encoded form, which needs no memory.
#pragma once

#include "server/core/etcd/kv/messages/kv_messages.hpp"

namespace conclave::kv {

/// The fields of a TxnRequest, with their numbers.
enum class txn_part : std::uint8_t { compare = 1, success = 2, failure = 3 };

/// Visits the comparisons and operations of an encoded Txn in their order.
/// @throws protozero::exception if it is none
template <class Visitor>
void for_each_part(bytes_view txn, Visitor visit) {
    protozero::pbf_reader in{txn.data(), txn.size()};
    while (in.next()) {
        const protozero::pbf_tag_type number = in.tag(); // `get_view` may reset it
        if (number > static_cast<std::uint32_t>(txn_part::failure)) {
            in.skip();
            continue;
        }
        if (in.wire_type() != protozero::pbf_wire_type::length_delimited) {
            throw protozero::unknown_pbf_wire_type_exception{};
        }
        const protozero::data_view content = in.get_view();
        visit(static_cast<txn_part>(number), bytes_view{content.data(), content.size()});
    }
}

/// `request_op`, except that a Txn in it stays encoded.
struct encoded_operation {
    std::variant<std::monostate, range_request, put_request, delete_range_request> request{};
    std::vector<bytes_view> txns{}; ///< one at most, and then `request` is empty

    static void fields(auto& archive, auto& message) {
        archive(1, "request_range", one_of<range_request>(message.request));
        archive(2, "request_put", one_of<put_request>(message.request));
        archive(3, "request_delete_range", one_of<delete_range_request>(message.request));
        archive(4, "request_txn", message.txns);
    }
};

/// Reads an operation of a Txn that is `depth` messages deep in the request.
/// @throws protozero::exception unless it is one, or if it has a Txn and other content. A decoder
/// would merge or replace such content, also if it is malformed. No client sends it.
[[nodiscard]] inline encoded_operation read_operation(bytes_view encoded, int depth) {
    encoded_operation read;
    wire::read_message({encoded.data(), encoded.size()}, read, depth + 1);
    const bool has_request = !std::holds_alternative<std::monostate>(read.request);
    if (read.txns.size() + (has_request ? 1 : 0) > 1) {
        throw protozero::invalid_length_exception{};
    }
    return read;
}

} // namespace conclave::kv
