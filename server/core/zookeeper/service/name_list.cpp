#include "server/core/zookeeper/service/name_list.hpp"

#include <utility>

namespace conclave::zookeeper {

void name_list::end_piece(bytes_view last_place) {
    if (open_.count != 0) {
        open_.last_place = last_place;
        size_ += open_.encoded.size();
        pieces_.push_back(std::exchange(open_, {}));
    }
}

void name_list::correct(bytes place, std::optional<bytes> name) {
    size_ += name ? sizeof(std::int32_t) + name->size() : 0;
    corrections_.insert_or_assign(std::move(place), std::move(name));
}

void name_list::write(bytes& out, function_ref<bytes(bytes_view name)> place_of) const {
    constexpr std::size_t room_after = 256; // for a stat, so that a long list is not copied again
    if (out.capacity() < out.size() + size_ + room_after) {
        out.reserve(out.size() + size_ + room_after);
    }
    jute::writer to{out};
    const std::size_t count_at = to.position();
    std::int32_t count = 0;
    to(count);
    auto next = corrections_.begin();
    const auto write_next = [&] {
        if (const std::optional<bytes>& name = next++->second) {
            to(*name);
            ++count;
        }
    };
    for (const piece& each : pieces_) {
        if (next == corrections_.end() || next->first > each.last_place) {
            out += each.encoded;
            count += each.count;
            continue;
        }
        for (jute::reader in{each.encoded}; !in.rest().empty();) {
            bytes_view name;
            in(name);
            const bytes place = place_of(name);
            while (next != corrections_.end() && next->first < place) {
                write_next();
            }
            if (next == corrections_.end() || next->first != place) {
                to(name);
                ++count;
            }
        }
    }
    while (next != corrections_.end()) {
        write_next();
    }
    to.patch_int(count_at, count);
}

} // namespace conclave::zookeeper
