#include "server/ports/etcd/json_conversion.hpp"

#include <algorithm>

namespace conclave::etcd {

json_conversion::json_conversion(kv::call_output answer, const message_type& type)
    : type_(&type), memory_size_(answer.size()) {
    const bool is_small = memory_size_ <= whole_size_max;
    pieces_.push_back(
        std::make_shared<const bytes>(is_small ? answer.take_whole() : std::move(answer.message))
    );
    if (answer.shared != nullptr) {
        pieces_.push_back(std::move(answer.shared));
    }
    for (bytes& each : answer.pieces) {
        pieces_.push_back(std::make_shared<const bytes>(std::move(each)));
    }
    std::ranges::reverse(pieces_);
}

bool json_conversion::append_to(bytes& to, std::size_t size) {
    if (open_.empty() && memory_size_ <= whole_size_max) {
        type_->write_whole(to, *pieces_.back());
    } else if (open_.empty()) {
        to += '{';
        open_.push_back({type_, protozero::pbf_reader{*pieces_.back()}});
    }
    while (!open_.empty() && to.size() < size) {
        open_message& current = open_.back();
        if (current.rest.next()) {
            current.type->write_field(*this, to);
        } else if (open_.size() > 1 || !try_next_piece()) {
            to += current.is_in_array ? "]}" : "}";
            open_.pop_back();
        }
    }
    return open_.empty();
}

void json_conversion::begin_field(
    bytes& to, std::uint32_t number, const char* name, bool is_element
) {
    open_message& current = open_.back();
    if (current.is_in_array && current.last_field == number) {
        to += ',';
        return;
    }
    to += std::exchange(current.is_in_array, is_element) ? "]" : "";
    to += std::exchange(current.last_field, number) != 0 ? "," : "";
    to.append("\"").append(name).append(is_element ? "\":[" : "\":");
}

void json_conversion::begin_message(bytes& to, const message_type& type, bytes_view encoded) {
    if (encoded.size() <= whole_size_max) {
        return type.write_whole(to, encoded);
    }
    to += '{';
    open_.push_back({&type, {encoded.data(), encoded.size()}});
}

bool json_conversion::try_next_piece() {
    memory_size_ -= pieces_.back()->size();
    pieces_.pop_back();
    if (!pieces_.empty()) {
        open_.back().rest = protozero::pbf_reader{*pieces_.back()};
    }
    return !pieces_.empty();
}

} // namespace conclave::etcd
