/// Of /v1, what operators alone may do: end a session, hand over leadership, change the members,
/// start a scrub.
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/local_clients.hpp"
#include "server/ports/admin/routing/read_barrier.hpp"
#include "server/ports/admin/routing/route_context.hpp"

#include <conclave/log_line.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace conclave::admin {

namespace {

using body_json = nlohmann::json;

constexpr std::size_t body_size_max = std::size_t{64} << 10U;

/// Returns nothing if there is a leader that takes an operator's requests from this server.
std::optional<http_response> refusal_without_leader(const replica::ensemble_status& known) {
    if (known.leader == server_id{}) {
        return problem(
            409, "this request needs a leader, and there is none now: see /v1/why/no-leader"
        );
    }
    if (known.has_older_leader) {
        return problem(
            409,
            fmt::format(
                "the leader, server {}, has an older release: send the request there",
                known.leader.value
            )
        );
    }
    return std::nullopt;
}

// ---- sessions ----

void note_end(const route_context& context, const routed_request& asked, bool is_done) {
    note(context.audit, asked.asked(), asked.by.who, "endSession", asked.tail.substr(1), is_done);
}

/// Answers once the session is gone here, and repeats the request until then. The leader ignores it
/// during a handover, and until it has applied the opening of the session.
void await_end(
    const route_context& context, const routed_request& asked, session_id id, int polls_left = 700
) {
    context.core.command(
        [id,
         is_due = polls_left % 10 == 0 && polls_left > 0](server_view& view, replica::instant now) {
            if (is_due) {
                view.end_session(id, now);
            }
            return view.zookeeper().sessions().find(id) == nullptr;
        },
        [&context, asked, id, polls_left](bool is_gone) {
            if (!is_gone && polls_left > 0) {
                return context.call_after(
                    std::chrono::milliseconds{10},
                    [&context, asked, id, polls_left] {
                        await_end(context, asked, id, polls_left - 1);
                    }
                );
            }
            note_end(context, asked, is_gone);
            if (!is_gone) {
                return asked.exchange->respond(problem(
                    503,
                    "the leader has not closed the session in time, and may still do so: see "
                    "/readyz, and try again"
                ));
            }
            log(log_level::info,
                "session ended id={} by={}",
                asked.tail.substr(1),
                asked.asked().peer_ip);
            asked.exchange->respond({204, "", "", {}});
        }
    );
}

/// `is_current`: a read barrier has been passed, so a session that is unknown here does not exist.
void begin_end(
    const route_context& context, const routed_request& asked, session_id id, bool is_current
) {
    const auto fail = [&context, asked](http_response refusal) {
        note_end(context, asked, false);
        asked.exchange->respond(std::move(refusal));
    };
    context.core.ask(
        [id](const server_view& view, replica::instant) {
            return std::pair{
                view.zookeeper().sessions().find(id) != nullptr,
                refusal_without_leader(view.server().current_ensemble_status())};
        },
        [&context, asked, id, is_current, fail](const auto& told) {
            const auto& [is_known, no_leader] = told;
            if (is_known) {
                return no_leader ? fail(*no_leader) : await_end(context, asked, id);
            }
            if (is_current) {
                return fail(problem(404, "no such session; it may have expired"));
            }
            await_read_barrier(
                context,
                [&context, asked, id, fail](const std::optional<http_response>& refusal) {
                    refusal ? fail(*refusal) : begin_end(context, asked, id, true);
                }
            );
        }
    );
}

void end_session(const route_context& context, const routed_request& asked) {
    if (const std::optional<session_id> id = session_id_of(asked)) {
        begin_end(context, asked, *id, false);
    }
}

// ---- leadership ----

/// Returns an empty text if the server may be asked to lead. All writes wait during a handover, so
/// none begins to a server that is known not to keep up.
bytes why_not_successor(const ensemble_view& seen, server_id id) {
    const auto named = std::ranges::find(seen.members, id, &member_condition::id);
    if (named == seen.members.end() || !named->is_voter) {
        return fmt::format("server {} is not a voter: see /v1/ensemble", id.value);
    }
    if (named->is_leader) {
        return fmt::format("server {} is the leader already", id.value);
    }
    if (named->state != member_state::in_sync && named->state != member_state::behind) {
        return fmt::format(
            "server {} cannot take over, because its state is \"{}\": choose another voter",
            id.value,
            name_of(named->state)
        );
    }
    if (named->is_stuck) {
        return fmt::format("server {} does not acknowledge writes: choose another voter", id.value);
    }
    return {};
}

void hand_over(const route_context& context, const routed_request& asked) {
    const body_json body = parse_body(asked.asked().body).value_or(nullptr);
    const bool is_whole = body.is_object() && body.contains("server_id") &&
                          body["server_id"].is_number_unsigned() &&
                          body["server_id"].get<std::uint64_t>() <= 255;
    if (!is_whole) {
        return asked.exchange->respond(problem(
            400,
            "the body must be {\"server_id\": N}, the id of the voter that takes over; 0 selects "
            "the voter with the newest log, unless there is a server 0"
        ));
    }
    const server_id to{body["server_id"].get<std::uint32_t>()};
    context.core.command(
        [to](server_view& view, replica::instant now) -> std::optional<http_response> {
            const ensemble_view seen = view.ensemble_now(now);
            const bool is_any = to == server_id{0} && view.server().members().find(to) == nullptr;
            const bytes obstacle = is_any ? bytes{} : why_not_successor(seen, to);
            if (obstacle.empty() && view.hand_over(is_any ? server_id{} : to, now)) {
                return std::nullopt;
            }
            const bytes declined = "no voter can take over now, or another handover is in progress";
            return refusal_without_leader(seen.known)
                .value_or(problem(409, obstacle.empty() ? declined : obstacle));
        },
        [asked, &context, to](const std::optional<http_response>& refusal) {
            note(
                context.audit,
                asked.asked(),
                asked.by.who,
                "handOverLeadership",
                std::to_string(to.value),
                !refusal
            );
            if (refusal) {
                return asked.exchange->respond(*refusal);
            }
            respond_json(asked, {{"status", "handing over"}}, 202);
        }
    );
}

// ---- the scrub ----

void start_scrub(const route_context& context, const routed_request& asked) {
    using begun = result<std::uint64_t, bytes>;
    context.core.command(
        [](server_view& view, replica::instant) -> begun {
            if (view.server().is_witness()) {
                return unexpected{fmt::format("there is nothing to scrub; {}", witness_text)};
            }
            if (!view.settings().request_scrub) {
                return unexpected{bytes{"this server has no disk to scrub"}};
            }
            return view.settings().request_scrub();
        },
        [asked, &context](const begun& pass_count) {
            note(context.audit, asked.asked(), asked.by.who, "scrub", "", pass_count.has_value());
            if (!pass_count) {
                return asked.exchange->respond(problem(409, pass_count.error()));
            }
            respond_json(asked, {{"pass_count", *pass_count}}, 202);
        }
    );
}

// ---- members ----

std::optional<bytes> text_in(const body_json& body, const char* name) {
    return body.contains(name) && body[name].is_string()
               ? std::optional{body[name].get<std::string>()}
               : std::nullopt;
}

/// -1, any version, without one; nothing if it is no version.
std::optional<std::int64_t> version_in(const body_json& body) {
    if (!body.contains("version")) {
        return -1;
    }
    return body["version"].is_string() ? parse_hex(body["version"].get_ref<const std::string&>())
                                       : std::nullopt;
}

void change_members(local_clients& clients, const routed_request& asked) {
    const body_json body = parse_body(asked.asked().body).value_or(nullptr);
    const auto version = body.is_object() ? version_in(body) : std::nullopt;
    const auto joining = body.is_object() ? text_in(body, "joining") : std::nullopt;
    const auto leaving = body.is_object() ? text_in(body, "leaving") : std::nullopt;
    const auto members = body.is_object() ? text_in(body, "members") : std::nullopt;
    if (!version || (!joining && !leaving && !members)) {
        return asked.exchange->respond(problem(
            400,
            "the body must be {\"joining\": \"server.4=...\", \"leaving\": \"2,3\"}, with one or "
            "both of them, or {\"members\": \"all server lines\"}; \"version\": \"0x...\" is "
            "optional: the change is refused if the membership has another version"
        ));
    }
    bytes record;
    jute::writer{record}(reconfig_request{joining, leaving, members, *version});
    clients.request_once(
        asked.asked().peer_ip,
        asked.by.who,
        opcode::reconfig,
        record,
        [asked](const local_clients::reply& answer) {
            if (answer.error == errc::unimplemented) {
                return asked.exchange->respond(
                    problem(409, "this server runs standalone and has no members to change")
                );
            }
            if (answer.error != errc::ok) {
                return respond_error(asked, answer.error, "/zookeeper/config");
            }
            std::optional<bytes_view> text;
            stat about;
            jute::reader{answer.body}(text, about);
            respond_json(asked, {{"members", text.value_or("")}, {"stat", stat_json(about)}});
        }
    );
}

} // namespace

void add_operator_routes(route_table& to, const route_context& context, local_clients& clients) {
    to.add({"DELETE", "/v1/sessions/*", operation::operate, context.serving(end_session)});
    to.add({"POST", "/v1/leadership", operation::operate, context.serving(hand_over), body_size_max}
    );
    to.add({"POST", "/v1/scrub", operation::operate, context.serving(start_scrub), body_size_max});
    to.add(
        {"POST",
         "/v1/reconfiguration",
         operation::operate,
         [&clients](const routed_request& asked) { change_members(clients, asked); },
         body_size_max}
    );
}

} // namespace conclave::admin
