#include "server/core/etcd/kv/state/order_queue.hpp"

#include "server/core/rows/checked_row.hpp"

namespace conclave::kv {

namespace {

using rows::table;

constexpr bytes_view order_name = "order";

/// Memory for each order, here and in the service. A small Put has a tenth of that.
constexpr std::size_t bookkeeping_size = 256;

struct order_row {
    std::uint8_t rules{};
    std::uint8_t what{};
    bytes_view user;
    bytes_view request;

    static void fields(auto& archive, auto& row) {
        archive(row.rules, row.what, row.user, row.request);
    }
};

/// Rows are in the order of the history.
bytes key_of(zxid at) {
    bytes key{order_name};
    jute::writer{key}(at);
    return key;
}

} // namespace

order_queue::order_queue(rows::write_buffer& rows) : rows_(rows) {
    rows_.scan(table::kv_meta, order_name, [this](bytes_view key, bytes_view value) {
        const auto row = rows::decode_checked<order_row>(table::kv_meta, key, value);
        zxid at;
        jute::reader{key.substr(order_name.size())}(at);
        push(at, {row.rules, static_cast<method>(row.what), row.user, row.request}, false);
        orders_.back().is_saved = true;
        unsaved_size_ = 0;
        return true;
    });
}

void order_queue::push(zxid at, const order& what, bool wants_answer) {
    constexpr std::size_t unsaved_size_max = std::size_t{512} << 10U;
    if (unsaved_size_ > unsaved_size_max) {
        save();
    }
    unfinished_order& added = orders_.emplace_back();
    added.at = at;
    added.user = what.user;
    added.request = what.request;
    added.what = {what.rules, what.what, added.user, added.request};
    added.wants_answer = wants_answer;
    size_ += bookkeeping_size + added.user.size() + added.request.size();
    unsaved_size_ += bookkeeping_size + added.request.size();
}

void order_queue::pop() {
    const unfinished_order& finished = orders_.front();
    if (finished.is_saved) {
        rows_.erase(table::kv_meta, key_of(finished.at));
    } else {
        unsaved_size_ -= bookkeeping_size + finished.request.size();
    }
    size_ -= bookkeeping_size + finished.user.size() + finished.request.size();
    orders_.pop_front();
}

void order_queue::save() {
    for (auto each = orders_.rbegin(); each != orders_.rend() && !each->is_saved; ++each) {
        const order_row row{
            each->what.rules,
            static_cast<std::uint8_t>(each->what.what),
            each->user,
            each->request};
        rows_.insert(table::kv_meta, key_of(each->at), rows::encode_checked(row));
        each->is_saved = true;
    }
    unsaved_size_ = 0;
}

} // namespace conclave::kv
