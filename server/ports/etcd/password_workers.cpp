#include "server/ports/etcd/password_workers.hpp"

#include "server/core/replica/containment.hpp"
#include "server/ports/etcd/bcrypt.hpp"
#include "server/system/resources/cpu_count.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>

namespace conclave::etcd {

namespace {

/// Empty if the password is wrong or cannot be hashed.
bytes hash_for(const kv::password_task& task, int cost) {
    if (!task.expected_hash) {
        return hash_password(task.password, cost);
    }
    return verify_password(task.password, *task.expected_hash) ? *task.expected_hash : bytes{};
}

kv::password_result work_on(const kv::password_task& task, int cost) {
    bytes hash;
    const bool has_run = contain("hashing a password", [&] { hash = hash_for(task, cost); });
    return {task.of, has_run ? std::move(hash) : bytes{}, !has_run};
}

} // namespace

void password_workers::run(std::vector<kv::password_task> tasks) {
    if (!tasks.empty() && !threads_) {
        const std::size_t count = resources::usable_cpu_count() / 2;
        threads_.emplace(std::clamp<std::size_t>(count, 1, kv::password_task_count_max));
    }
    for (kv::password_task& each : tasks) {
        net::asio::post(*threads_, [this, task = std::move(each)] {
            net::asio::post(core_, [this, done = work_on(task, cost_)] { on_result_(done); });
        });
    }
}

} // namespace conclave::etcd
