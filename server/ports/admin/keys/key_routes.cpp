/// The routes for keys, leases, watchers and locks of etcd clients.
#include "server/ports/admin/keys/key_question.hpp"
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/route_context.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <limits>

namespace conclave::admin {

namespace {

struct key_route {
    bytes_view path;
    std::shared_ptr<key_question> (*make)(key_query);
    bytes_view subject{}; ///< the name of the parameter for `key_query::subject`
    bool needs_subject = false;
};

constexpr key_route key_routes[] = {
    {"/v1/keys", list_folder, "prefix"},
    {"/v1/key-history", list_history, "key", true},
    {"/v1/key-watchers", list_watchers, "match"},
    {"/v1/key-locks", list_key_locks},
    {"/v1/leases", list_leases},
    {"/v1/leases/*", list_lease_keys},
    {"/v1/why/leases", list_expired_leases},
    {"/v1/why/key-lock", list_key_contenders, "name", true},
};

/// Answers with a problem and returns nothing if a parameter is invalid.
std::optional<key_query> key_query_of(const key_route& at, const routed_request& asked) {
    constexpr std::int64_t newest = std::numeric_limits<std::int64_t>::max();
    const http_request& request = asked.asked();
    const auto limit = page_limit(asked);
    const auto before = limit ? number_parameter(asked, "before", 1, newest, newest) : std::nullopt;
    if (!before) {
        return std::nullopt;
    }
    const auto lease = parse_hex(
        asked.tail.empty() ? request.parameter("after").value_or("0")
                           : bytes_view{asked.tail}.substr(1)
    );
    if (!lease) {
        asked.exchange->respond(
            problem(400, "invalid lease id; it must be hexadecimal, such as 694d77aa9e38260f")
        );
        return std::nullopt;
    }
    const bytes_view subject = request.parameter(at.subject).value_or("");
    if (at.needs_subject && subject.empty()) {
        asked.exchange->respond(problem(
            400, fmt::format("the parameter {0} is missing: use {1}?{0}=...", at.subject, at.path)
        ));
        return std::nullopt;
    }
    const std::optional<bytes_view> search = request.parameter("search");
    return key_query{
        bytes{subject},
        bytes{request.parameter("from").value_or("")},
        kv::lease_id{*lease},
        *before,
        static_cast<std::size_t>(*limit),
        request.has_flag("deleted"),
        search ? std::optional{text::lower_case(*search)} : std::nullopt,
        request.has_flag("count_only")};
}

/// Authentication may be enabled between two slices, so each of them checks the permission.
struct guarded_question {
    std::shared_ptr<key_question> question;
    caller by;
    bool is_refused = false;

    bool step(server_view& view, replica::instant now) {
        is_refused = !may_see_keys(view.protections(), by);
        return is_refused || question->step(view, now);
    }
};

void answer_about_keys(
    const route_context& context, const key_route& at, const routed_request& asked
) {
    std::optional<key_query> query = key_query_of(at, asked);
    if (!query) {
        return;
    }
    context.core.ask_in_slices(
        guarded_question{at.make(*std::move(query)), asked.by},
        &guarded_question::step,
        [asked](const guarded_question& done) {
            if (done.is_refused) {
                asked.exchange->respond(refusal_of_keys());
            } else if (const bytes_view absence = done.question->absence(); !absence.empty()) {
                asked.exchange->respond(problem(404, absence));
            } else {
                respond_json(asked, done.question->answer());
            }
        }
    );
}

} // namespace

void add_key_routes(route_table& to, const route_context& context) {
    for (const key_route& each : key_routes) {
        to.add(
            {"GET",
             bytes{each.path},
             operation::read_status,
             [&context, at = &each](const routed_request& asked) {
                 answer_about_keys(context, *at, asked);
             }}
        );
    }
}

} // namespace conclave::admin
