#include "server/ports/admin/routing/read_barrier.hpp"

#include <chrono>
#include <cstdint>
#include <utility>

namespace conclave::admin {

namespace {

struct barrier_progress {
    std::optional<std::uint64_t> token;
    bool is_over = false;
    std::optional<http_response> refusal{};
};

barrier_progress
advance_barrier(server_view& view, std::optional<std::uint64_t> token, replica::instant now) {
    const core::server& server = view.server();
    if (server.is_new()) {
        return {token, true, refusal_without_data(server.is_witness())};
    }
    // A barrier stays until a leader confirms it, so none begins without one.
    if (!token && server.is_serving()) {
        token = view.begin_barrier(now);
    }
    return {token, token && server.is_barrier_reached(*token)};
}

void poll_barrier(
    const route_context& context,
    const barrier_handler& then,
    std::optional<std::uint64_t> token,
    int polls_left
) {
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): std::function frees it
    context.core.command(
        [token](server_view& view, replica::instant now) {
            return advance_barrier(view, token, now);
        },
        [&context, then, polls_left](barrier_progress told) {
            if (told.is_over) {
                return then(std::move(told.refusal));
            }
            if (polls_left == 0) {
                return then(problem(
                    503,
                    "this server could not catch up with a leader, so nothing was changed: see "
                    "/readyz, or use another server"
                ));
            }
            context.call_after(
                std::chrono::milliseconds{10},
                [&context, then, token = told.token, polls_left] {
                    poll_barrier(context, then, token, polls_left - 1);
                }
            );
        }
    );
}

} // namespace

void await_read_barrier(const route_context& context, const barrier_handler& then) {
    poll_barrier(context, then, std::nullopt, 700);
}

} // namespace conclave::admin
