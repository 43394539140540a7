#include "server/core/etcd/service/leases/lease_questions.hpp"

namespace conclave::etcd {

lease_questions_message lease_questions::take_unsent(epoch in) {
    constexpr std::size_t count_max = 10'000;
    lease_questions_message message{in, {}};
    auto next = questions_.lower_bound(first_unsent_);
    for (; next != questions_.end() && message.questions.size() < count_max; ++next) {
        message.questions.push_back(
            {next->first, next->second.lease.value, next->second.what == purpose::renewal}
        );
    }
    first_unsent_ = next == questions_.end() ? next_number_ : next->first;
    return message;
}

void lease_questions::send_again() {
    first_unsent_ = questions_.empty() ? next_number_ : questions_.begin()->first;
}

std::optional<lease_questions::question> lease_questions::take(std::uint64_t number) {
    const auto found = questions_.extract(number);
    if (found.empty()) {
        return std::nullopt;
    }
    numbers_.erase({found.mapped().from, number});
    return found.mapped();
}

void lease_questions::forget(kv::call_id from) {
    for (auto next = numbers_.lower_bound({from, 0}); next != numbers_.end() && next->first == from;
         next = numbers_.erase(next)) {
        questions_.erase(next->second);
    }
}

} // namespace conclave::etcd
