#include "server/daemon/console_calls.hpp"

#include <limits>

namespace conclave {

namespace {

/// The port for etcd clients numbers its connections from the other end.
kv::call_id id_of_console_call(std::uint32_t number) {
    return {std::numeric_limits<std::uint32_t>::max() - number, 1};
}

} // namespace

void console_calls::begin(std::uint32_t number, call what) {
    waiting_.emplace(id_of_console_call(number), std::move(what));
    begin_wanted();
}

void console_calls::begin_wanted() {
    for (auto next = waiting_.begin(); next != waiting_.end();) {
        const auto each = next++;
        const call& kept = each->second;
        const bool is_stream = kv::is_stream(kept.what);
        const kv::call made{
            .id = each->first,
            .what = kept.what,
            .request = is_stream ? bytes_view{} : kept.request,
            .needs_leader = true,
            .user = kept.user,
            .peer = kept.peer};
        if (service_.wants_call(made)) {
            service_.begin({&made, 1});
            if (is_stream) {
                service_.on_message(made.id, kept.request);
            }
            running_.insert(waiting_.extract(each));
        }
    }
}

void console_calls::send(std::uint32_t number, bytes_view message) {
    if (const kv::call_id id = id_of_console_call(number); running_.contains(id)) {
        service_.on_message(id, message);
    }
}

void console_calls::on_sent(std::uint32_t number, std::size_t size) {
    if (const kv::call_id id = id_of_console_call(number); running_.contains(id)) {
        service_.on_sent(id, size);
    }
}

void console_calls::close(std::uint32_t number) {
    const kv::call_id id = id_of_console_call(number);
    waiting_.erase(id);
    if (running_.erase(id) != 0) {
        service_.on_gone(id);
    }
    service_.on_closed(id.connection);
}

void console_calls::deliver(std::vector<kv::call_output>& answers) {
    for (auto each = answers.begin(); each != answers.end() && !running_.empty(); ++each) {
        if (const auto found = running_.find(each->to); found != running_.end()) {
            const bool is_over = each->end.has_value();
            found->second.receive(std::exchange(*each, {}));
            if (is_over) {
                running_.erase(found);
            }
        }
    }
    begin_wanted();
}

} // namespace conclave
