#include "client/recipes/src/supervision.hpp"

#include "client/recipes/src/attempt.hpp"
#include "client/recipes/src/claim.hpp"
#include "client/recipes/src/nodes.hpp"

#include <algorithm>

namespace conclave::recipes::detail {

supervision::supervision(
    const client::session& zk, ownership held, std::optional<std::chrono::milliseconds> grace
)
    : zk_(without_limit(zk))
    , held_(std::move(held))
    , chosen_grace_(grace)
    , alarm_(zk.get_executor())
    , changed_(std::make_shared<waiters>(zk.get_executor())) {}

std::shared_ptr<supervision> supervision::start(
    const client::session& zk, ownership held, std::optional<std::chrono::milliseconds> grace
) {
    auto made = std::make_shared<supervision>(zk, std::move(held), grace);
    made->held_.claim_->is_supervised = true;
    made->held_.async_lost([weak = made->weak_from_this()](error_code why) {
        if (const auto self = weak.lock()) {
            self->on_loss(why);
        }
    });
    made->follow_heartbeat();
    return made;
}

supervision::clock::duration supervision::grace() const {
    const std::chrono::milliseconds timeout = zk_.timeout();
    return std::clamp(
        chosen_grace_.value_or(timeout / 4), std::chrono::milliseconds{0}, timeout / 3
    );
}

const std::string& supervision::rival() const {
    return held_.claim_->rival;
}

std::chrono::milliseconds supervision::request_limit() const {
    return std::max(
        std::chrono::ceil<std::chrono::milliseconds>(stop_at_ - clock::now()),
        zk_.timeout() / heartbeat::per_timeout
    );
}

void supervision::commit(const client::transaction& steps, commit_handler handler) {
    using results = std::vector<client::transaction_result>;
    const auto asked = std::make_shared<attempt<results>>(zk_.get_executor(), std::move(handler));
    const auto timer =
        std::make_shared<asio::basic_waitable_timer<clock>>(zk_.get_executor(), request_limit());
    held_.async_commit(steps, [asked, timer](error_code failed, results outcomes) {
        asked->finish(failed, std::move(outcomes));
        timer->cancel();
    });
    timer->async_wait([asked](error_code) {
        asked->finish(make_error_code(errc::operation_timeout), {});
    });
}

void supervision::follow_heartbeat() {
    const auto held_until = held_.held_until();
    if (!held_until || loss_) {
        return;
    }
    deadline_ = *held_until;
    stop_at_ = deadline_ - grace();
    announce();
    held_.claim_->beat->on_change([weak = weak_from_this()](error_code) {
        if (const auto self = weak.lock()) {
            self->follow_heartbeat();
        }
    });
}

void supervision::on_loss(error_code why) {
    loss_ = why;
    stop_at_ = std::min(stop_at_, clock::now());
    deadline_ = std::min(deadline_, clock::now() + grace());
    announce();
}

void supervision::announce() {
    wake();
    const clock::time_point now = clock::now();
    if (now < deadline_) {
        alarm_.expires_at(now < stop_at_ ? stop_at_ : deadline_);
        alarm_.async_wait([weak = weak_from_this()](error_code cancelled) {
            if (const auto self = weak.lock(); self && !cancelled) {
                self->announce();
            }
        });
    }
}

} // namespace conclave::recipes::detail
