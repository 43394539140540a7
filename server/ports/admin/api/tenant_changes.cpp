#include "server/ports/admin/api/tenant_changes.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace conclave::admin {

namespace {

/// One change, from its submission to its answer.
struct pending_change {
    const route_context& context;
    routed_request asked;
    requested_change what;
    tenants::operator_changes::ticket ticket = 0;
    int polls_left = 7000;

    void poll() const {
        context.core.command(
            [ticket = ticket, is_last = polls_left == 0](server_view& view, replica::instant) {
                const auto is = view.tenant_changes().outcome_of(ticket);
                if (is || is_last) {
                    view.tenant_changes().forget(ticket);
                }
                return is;
            },
            [next = *this](std::optional<tenants::outcome> is) mutable {
                if (is || next.polls_left-- == 0) {
                    return next.finish(is);
                }
                next.context.call_after(std::chrono::milliseconds{1}, [next] { next.poll(); });
            }
        );
    }

    /// `is`: nothing if the change was not applied in time.
    void finish(std::optional<tenants::outcome> is) const {
        const bool is_done = is == tenants::outcome::done;
        if (!what.operation.empty()) {
            note(context.audit, asked.asked(), asked.by.who, what.operation, what.name, is_done);
        }
        if (is_done) {
            return respond_json(asked, {{"name", what.name}}, what.status);
        }
        asked.exchange->respond(
            is ? refusal_of_change(what.name, *is)
               : problem(
                     503,
                     "the change was not confirmed in time, and may still take effect: see "
                     "/readyz, and list the tenants"
                 )
        );
    }
};

} // namespace

void submit_change(
    const route_context& context, const routed_request& asked, requested_change what
) {
    bytes entry = std::exchange(what.entry, {});
    context.core.command(
        [entry = std::move(entry)](server_view& view, replica::instant now) {
            return view.tenant_changes().submit(entry, now);
        },
        [&context, asked, what = std::move(what)](tenants::operator_changes::ticket ticket) {
            pending_change{context, asked, what, ticket}.poll();
        }
    );
}

http_response refusal_of_change(bytes_view name, tenants::outcome is) {
    using enum tenants::outcome;

    struct refusal {
        tenants::outcome of;
        unsigned status;
        bytes_view text; ///< {0} is the name, {1} the limit for tenants
    };

    constexpr refusal refusals[] = {
        {exists, 409, "the tenant {0} exists already"},
        {not_found, 404, "there is no tenant {0}"},
        {too_many, 409, "a cluster has at most {1} tenants: delete one first"},
        {crossed_timeouts,
         400,
         "the minimum session timeout would exceed the maximum: change both"},
        {has_data, 409, "the tenant {0} has data: add --replace to replace it"},
        {changed, 409, "the tenant {0} has changed during the load: repeat the command"},
        {over_quota, 507, "the data exceeds the bytes of tenant {0}: see conclave tenant set"},
        {load_ended,
         409,
         "the load has ended, because it was silent for too long or another load of {0} has begun"},
        {old_member,
         409,
         "a member runs a release without tenants, or has not been seen since its upgrade: upgrade "
         "all members first"},
        {no_space, 507, "the disk is full, so nothing was changed: see /v1/why/disk"},
        {no_leader, 503, "the leader is missing or has changed, so nothing was changed: try again"},
        {busy, 429, "the servers are busy, so nothing was changed: try again"},
    };
    const refusal& found = *std::ranges::find(refusals, is, &refusal::of);
    return problem(
        found.status, fmt::format(fmt::runtime(found.text), name, tenants::tenant_count_max)
    );
}

} // namespace conclave::admin
