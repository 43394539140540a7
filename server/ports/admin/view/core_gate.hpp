/// How the admin thread asks the core thread, without ever holding it up.
#pragma once

#include "server/core/replica/containment.hpp"
#include "server/ports/admin/view/server_view.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>
#include <utility>

namespace conclave::admin {

/// A question is a function that runs on the core thread and returns a copy of what it has found;
/// the answer goes to a function on the admin thread. Questions must be short: what may be long is
/// asked in slices, between which the core does its own work.
///
/// What runs on the core holds only the question. What waits for the answer stays here, so that a
/// core that ends, and drops its questions, destroys nothing of the admin thread's.
///
/// Admin thread only. Both functions are called on it and must be safe to call until `clear`.
class core_gate {
public:
    struct question {
        std::function<void(server_view&, replica::instant)> run;
        bool needs_whole_state = true; ///< it waits while an entry is partly applied

        void operator()(server_view& view, replica::instant now) const { run(view, now); }
    };

    core_gate(
        std::function<void(question)> to_core, std::function<void(std::function<void()>)> to_admin
    )
        : to_core_(std::move(to_core)), to_admin_(std::move(to_admin)) {}

    /// A gate whose questions get the view of one tenant. If the tenant is deleted, all that waits
    /// here is forgotten. `whole` must outlive this, and this must outlive the core's questions.
    core_gate(core_gate& whole, const bytes& tenant) : to_admin_(whole.to_admin_) {
        to_core_ = [this, &whole, tenant](const question& asked) {
            const auto run = [this, tenant, asked, to_admin = to_admin_](
                                 server_view& view, replica::instant now
                             ) {
                std::optional<server_view> own = view.of_tenant(tenant);
                own ? asked(*own, now) : to_admin([this] { clear(); });
            };
            whole.to_core_({run, asked.needs_whole_state});
        };
    }

    core_gate(const core_gate&) = delete;
    core_gate& operator=(const core_gate&) = delete;

    /// Calls `then(ask(view, now))`; never, if the core ends before. `ask` must not give any input
    /// to the replica. If it throws, `then` is destroyed, which closes the connection that it
    /// holds.
    template <class Ask, class Then>
    void ask(Ask ask, Then then) {
        send(contained(std::move(ask)), if_answered(std::move(then)), true);
    }

    /// Like `ask`, for a question that shows no znodes and so need not wait for a long entry. The
    /// status of the declared members is current only in such a question.
    template <class Ask, class Then>
    void ask_at_once(Ask ask, Then then) {
        send(contained(std::move(ask)), if_answered(std::move(then)), false);
    }

    /// Does the same for a function that gives input to the replica. An exception of it ends the
    /// core, because the state may be half changed.
    template <class Command, class Then>
    void command(Command run, Then then) {
        send(std::move(run), std::move(then), true);
    }

    /// Calls `step(state, view, now)` on the core again and again until it returns true, then
    /// `then(state)`. Each call must be short. However many ask so, few slices are on their way at
    /// a time; they take turns.
    template <class State, class Step, class Then>
    void ask_in_slices(State state, Step step, Then then) {
        auto kept = std::make_shared<State>(std::move(state));
        next_slice(std::make_shared<listing<State, Step, Then>>(listing<State, Step, Then>{
            std::move(kept), std::move(step), std::move(then)}));
    }

    /// Forgets what waits for answers.
    void clear() {
        waiting_.clear();
        slices_.clear();
        slice_count_ = 0;
    }

private:
    static constexpr std::size_t slice_count_max = 2;

    template <class State, class Step, class Then>
    struct listing {
        std::shared_ptr<State> state; ///< the core holds this
        Step step;
        Then then;
    };

    template <class Command, class Then>
    void send(Command run, Then then, bool needs_whole_state) {
        using answer = std::invoke_result_t<Command&, server_view&, replica::instant>;
        const std::uint64_t number = next_++;
        waiting_.emplace(number, [then = std::move(then)](void* told) mutable {
            then(std::move(*static_cast<answer*>(told)));
        });
        auto on_core = [this, number, run = std::move(run), to_admin = to_admin_](
                           server_view& view, replica::instant now
                       ) mutable {
            auto told = std::make_shared<answer>(run(view, now));
            to_admin([this, number, told] { complete(number, told.get()); });
        };
        to_core_({std::move(on_core), needs_whole_state});
    }

    template <class Then>
    static auto if_answered(Then then) {
        return [then = std::move(then)](auto told) mutable {
            if (told) {
                then(*std::move(told));
            }
        };
    }

    /// Returns a function that returns the answer of `ask`, or nothing if that has thrown.
    template <class Ask>
    static auto contained(Ask ask) {
        return [ask = std::move(ask)](server_view& view, replica::instant now) mutable {
            std::optional<std::invoke_result_t<Ask&, server_view&, replica::instant>> told;
            const bool has_run =
                contain("answering an admin request", [&] { told.emplace(ask(view, now)); });
            return has_run ? std::move(told) : std::nullopt;
        };
    }

    template <class Listing>
    void next_slice(std::shared_ptr<Listing> of) {
        const auto ask_one = [state = of->state,
                              step = of->step](server_view& view, replica::instant now) mutable {
            return std::invoke(step, *state, view, now);
        };
        const auto go_on = [this, of](std::optional<bool> is_through) {
            --slice_count_;
            if (is_through.has_value() && !*is_through) {
                return next_slice(of);
            }
            ask_waiting_slices();
            if (is_through.has_value()) {
                of->then(*of->state);
            }
        };
        slices_.push_back([this, ask_one, go_on] { command(contained(ask_one), go_on); });
        ask_waiting_slices();
    }

    void ask_waiting_slices() {
        while (slice_count_ < slice_count_max && !slices_.empty()) {
            const auto next = std::move(slices_.front());
            slices_.pop_front();
            ++slice_count_;
            next();
        }
    }

    void complete(std::uint64_t number, void* told) {
        auto waiting = waiting_.extract(number);
        if (!waiting.empty()) {
            waiting.mapped()(told);
        }
    }

    std::function<void(question)> to_core_;
    std::function<void(std::function<void()>)> to_admin_;
    std::unordered_map<std::uint64_t, std::function<void(void*)>> waiting_;
    std::uint64_t next_ = 1;
    std::deque<std::function<void()>> slices_; ///< that wait for their turn
    std::size_t slice_count_ = 0;              ///< on their way
};

} // namespace conclave::admin
