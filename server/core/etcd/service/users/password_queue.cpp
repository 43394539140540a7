#include "server/core/etcd/service/users/password_queue.hpp"

namespace conclave::etcd {

kv::error password_queue::add(const kv::call& what, kv::password_task task) {
    if (what.request.size() > request_size_max) {
        return kv::error::request_too_large;
    }
    if (calls_.size() == count_max) {
        return kv::error::too_many_requests;
    }
    calls_.emplace(what.id, what);
    waiting_.push_back(std::move(task));
    return kv::error::none;
}

std::vector<kv::password_task> password_queue::take_tasks() {
    std::vector<kv::password_task> taken;
    for (; !waiting_.empty() && running_count_ < kv::password_task_count_max; ++running_count_) {
        taken.push_back(std::move(waiting_.front()));
        waiting_.pop_front();
    }
    return taken;
}

std::optional<kept_call> password_queue::finish(kv::call_id which) {
    --running_count_;
    const auto found = calls_.extract(which);
    return found.empty() ? std::nullopt : std::optional{std::move(found.mapped())};
}

void password_queue::forget(kv::call_id gone) {
    if (calls_.erase(gone) != 0) {
        std::erase_if(waiting_, [gone](const kv::password_task& each) { return each.of == gone; });
    }
}

} // namespace conclave::etcd
