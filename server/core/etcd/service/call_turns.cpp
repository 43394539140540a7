#include "server/core/etcd/service/call_turns.hpp"

#include "server/core/rows/steps.hpp"

#include <fmt/format.h>

#include <utility>

namespace conclave::etcd {

namespace {

/// Of a call or a message, with its way through HTTP/2 and back.
constexpr std::size_t steps_per_call = 3;

} // namespace

void call_turns::open(const kv::call& first) {
    if (const auto [place, is_new] = accounts_.try_emplace(first.id.connection); is_new) {
        place->second.address = first.peer;
    }
}

void call_turns::close(std::uint32_t connection) {
    accounts_.erase(connection);
}

const call_turns::account& call_turns::account_of(std::uint32_t connection) const {
    static const account unused;
    const auto found = accounts_.find(connection);
    return found != accounts_.end() ? found->second : connection == 0 ? shared_ : unused;
}

call_turns::account& call_turns::writable_account(std::uint32_t connection) {
    const auto found = accounts_.find(connection);
    return found != accounts_.end() ? found->second : shared_;
}

// ---- steps ----

void call_turns::spend(std::uint32_t connection, std::size_t steps, describer describe) {
    account& by = writable_account(connection);
    schedule_.spend(by.calls, steps);
    if (profile_.count(steps)) {
        sample(by, by.address, describe);
    }
}

void call_turns::spend_on_call(const kv::call& begun) {
    account& by = writable_account(begun.id.connection);
    const std::size_t steps = steps_per_call + begun.request.size() / rows::bytes_per_step;
    ++by.unsampled_count;
    schedule_.spend(by.calls, steps);
    if (profile_.count(steps)) {
        sample(by, by.address, [&] { return kv::summarize(begun.what, begun.request); });
    }
}

void call_turns::spend_on_message(std::uint32_t connection, std::size_t size) {
    account& by = writable_account(connection);
    const std::size_t steps = steps_per_call + size / rows::bytes_per_step;
    schedule_.spend(by.messages, steps);
    if (profile_.count(steps)) {
        sample(by, by.address, [] { return kv::call_summary{}; });
    }
}

void call_turns::note_watch_message(const kv::call_output& sent) {
    if (profile_.count(steps_per_call + sent.size() / rows::bytes_per_step)) {
        account& to = writable_account(sent.to.connection);
        sample(to, to.address, [] { return kv::call_summary{}; });
    }
}

void call_turns::charge(kv::call_id from, server_id origin, std::size_t steps, describer describe) {
    const auto found = accounts_.find(from.connection);
    if (found != accounts_.end()) {
        schedule_.charge(found->second.calls, steps);
    }
    if (!profile_.count(steps)) {
        return;
    }
    found != accounts_.end() ? sample(found->second, found->second.address, describe)
                             : sample(shared_, fmt::format("server {}", origin.value), describe);
}

void call_turns::sample(account& of, bytes_view address, describer describe) {
    const kv::call_summary about = describe();
    profile_.add(
        {true, address, {}, about.key, about.is_change},
        std::exchange(of.unsampled_count, 0),
        now_.monotonic
    );
}

// ---- writes in flight ----

/// The number of streams bounds the light ones. An operation takes as long as 512 bytes of a value.
void call_turns::begin_write(const kv::call& what) {
    constexpr std::size_t size_per_operation = 512;
    constexpr std::size_t heavy_size_min = std::size_t{8} << 10U;
    account& by = writable_account(what.id.connection);
    std::size_t size = what.request.size();
    schedule_.note_write(by.calls, size, by.write_size, now_.monotonic);
    if (what.what == kv::method::txn && size >= size_per_operation) {
        std::size_t count = 0;
        kv::for_each_operation(what.what, what.request, [&](auto&, std::size_t) { ++count; });
        size += count * size_per_operation;
        by.unsampled_count += std::max<std::size_t>(count, 1) - 1;
    }
    if (size >= heavy_size_min && &by != &shared_ && heavy_writes_.emplace(what.id, size).second) {
        by.write_size += size;
    }
}

void call_turns::end_write(kv::call_id which) {
    const auto ended = heavy_writes_.extract(which);
    if (const auto by = accounts_.find(which.connection); ended && by != accounts_.end()) {
        by->second.write_size -= ended.mapped();
    }
}

void call_turns::pay_answer(std::size_t size, describer describe) {
    if (!budgets_.empty()) {
        budgets_.pay_answer(describe().key, size, now_.monotonic);
    }
}

} // namespace conclave::etcd
