#include "server/ports/etcd/password_workers.hpp"

#include "server/core/replica/containment.hpp"
#include "server/ports/etcd/bcrypt.hpp"
#include "server/system/resources/cpu_count.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

namespace conclave::etcd {

namespace {

/// Empty if the password is wrong or cannot be hashed.
bytes hash_for(const kv::password_task& task, int cost, verified_passwords& verified) {
    if (!task.expected_hash) {
        return hash_password(task.password, cost);
    }
    return verified.verify(task.password, *task.expected_hash) ? *task.expected_hash : bytes{};
}

kv::password_result work_on(const kv::password_task& task, int cost, verified_passwords& verified) {
    bytes hash;
    const bool has_run =
        contain("hashing a password", [&] { hash = hash_for(task, cost, verified); });
    return {task.of, has_run ? std::move(hash) : bytes{}, !has_run, task.tenant};
}

} // namespace

void password_workers::run(std::vector<kv::password_task> tasks) {
    running_count_ += tasks.size();
    // Passwords stay in memory only while logins are waiting, which hold theirs anyway.
    if (std::exchange(was_busy_, running_count_ != 0) && running_count_ == 0) {
        verified_.clear();
    }
    if (!tasks.empty() && threads_.empty()) {
        const std::size_t count =
            std::min<std::size_t>(resources::usable_cpu_count() / 2, kv::password_task_count_max);
        do {
            threads_.emplace_back("passwords");
        } while (threads_.size() < count);
    }
    for (kv::password_task& each : tasks) {
        const auto least_busy = std::ranges::min_element(threads_, {}, &runtime::worker::job_count);
        least_busy->post([this, task = std::move(each)] {
            net::asio::post(core_, [this, done = work_on(task, cost_, verified_)] {
                --running_count_;
                on_result_(done);
            });
        });
    }
}

} // namespace conclave::etcd
