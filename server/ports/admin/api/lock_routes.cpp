/// /v1/locks and /v1/why/lock: who holds what, who waits, and since when each is in the queue.
#include "server/ports/admin/api/lock_queue.hpp"
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/route_context.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

/// How many contenders of one lock are looked at, and told.
constexpr std::size_t contender_count_max = 1000;

// ---- all locks ----

/// Looks through the ephemeral nodes.
struct lock_search {
    caller by;
    lock_finder found{};
    std::optional<std::pair<session_id, bytes>> last{};

    bool step(server_view& view, replica::instant) {
        constexpr std::size_t slice = 512;
        const auto& all = view.zookeeper().nodes().ephemerals();
        visible_names names{view, by};
        std::size_t count = 0;
        auto owner = last ? all.lower_bound(last->first) : all.begin();
        for (; owner != all.end(); ++owner) {
            const auto& [id, paths] = *owner;
            const bool goes_on = last && last->first == id;
            for (auto path = goes_on ? paths.upper_bound(last->second) : paths.begin();
                 path != paths.end();
                 ++path) {
                if (count++ == slice) {
                    return false;
                }
                if (names.shows(*path)) {
                    found.add(id, *path);
                }
                last = {id, *path};
            }
        }
        return true;
    }
};

/// A page of /v1/locks, with what is known of each holder.
struct lock_page {
    struct row {
        bytes path;
        lock_finder::lock found;
        std::optional<client_place> place;
        std::optional<bytes> identifier;
    };

    std::vector<row> rows;
    std::optional<bytes> next_after;
    bool is_truncated = false;
};

lock_page page_of(const lock_finder& search, const bytes& after, std::size_t limit) {
    lock_page page;
    page.is_truncated = search.is_truncated();
    const auto& found = search.found();
    for (auto each = found.upper_bound(after); each != found.end(); ++each) {
        if (page.rows.size() == limit) {
            page.next_after = page.rows.back().path;
            break;
        }
        page.rows.push_back({each->first, each->second, {}, {}});
    }
    return page;
}

lock_page with_holders(
    lock_page page, const zookeeper::node_reader& by, server_view& view, replica::instant now
) {
    for (lock_page::row& each : page.rows) {
        each.place = view.place_of(each.found.session, now);
        const bytes holder = (each.path == "/" ? bytes{} : each.path) + "/" + each.found.holder;
        if (const auto node = zookeeper::read_node(view.zookeeper().nodes(), by, holder)) {
            each.identifier = identifier_in(node->data);
        }
    }
    return page;
}

json text_or_null(const std::optional<bytes>& text) {
    return text ? json(*text) : json(nullptr);
}

json locks_json(const lock_page& page, bool has_details) {
    json locks = json::array();
    for (const lock_page::row& each : page.rows) {
        json told{
            {"path", each.path},
            {"holder", each.found.holder},
            {"session_id", hex(each.found.session.value)},
            {"waiter_count", each.found.contender_count - 1}};
        if (has_details) {
            told["is_lock"] = looks_like_lock(each.path, each.found.holder);
            told["identifier"] = text_or_null(each.identifier);
            told["address"] = each.place ? json(each.place->address) : json(nullptr);
            told["server_id"] = each.place ? json(each.place->server.value) : json(nullptr);
        }
        locks.push_back(std::move(told));
    }
    return {
        {"locks", std::move(locks)},
        {"next_after", text_or_null(page.next_after)},
        {"is_truncated", page.is_truncated}};
}

void get_locks(const route_context& context, const routed_request& asked) {
    const auto limit = page_limit(asked);
    if (!limit) {
        return;
    }
    context.core.ask_in_slices(
        lock_search{asked.by},
        &lock_search::step,
        [&context, asked, limit = static_cast<std::size_t>(*limit)](const lock_search& search) {
            const bytes after{asked.asked().parameter("after").value_or("")};
            lock_page page = page_of(search.found, after, limit);
            if (!asked.asked().has_flag("details")) {
                return respond_json(asked, locks_json(page, false));
            }
            const zookeeper::node_reader by{asked.by.who, context.access};
            context.core.ask(
                [page = std::move(page), by](server_view& view, replica::instant now) mutable {
                    return with_holders(std::move(page), by, view, now);
                },
                [asked](const lock_page& whole) { respond_json(asked, locks_json(whole, true)); }
            );
        }
    );
}

// ---- one lock ----

/// The queue, and where the clients in it are.
struct lock_facts {
    bytes path;
    lock_queue queue;
    std::map<session_id, client_place> places;
    std::int64_t now_wall_ms = 0;
    bool is_truncated = false;
};

lock_facts with_places(lock_facts facts, server_view& view, replica::instant now) {
    facts.now_wall_ms = now.wall_ms;
    for (const auto* const part : {&facts.queue.holders, &facts.queue.waiters}) {
        for (const contender& each : *part) {
            const session_id id = each.node ? each.node->about.ephemeral_owner : session_id{};
            if (id == session_id{} || facts.places.contains(id)) {
                continue;
            }
            if (std::optional<client_place> place = view.place_of(id, now)) {
                facts.places.emplace(id, *std::move(place));
            }
        }
    }
    return facts;
}

/// Not less than 0: the clock may have been ahead when the node was created.
std::int64_t age_ms(const zookeeper::node_copy& of, const lock_facts& facts) {
    return std::max<std::int64_t>(0, facts.now_wall_ms - of.about.ctime_ms);
}

json contender_json(const contender& of, const lock_facts& facts) {
    json told{{"name", of.name}, {"number", of.number}, {"shares", of.shares}};
    if (!of.node) {
        told["readable"] = false;
        return told;
    }
    const session_id id = of.node->about.ephemeral_owner;
    const auto place = facts.places.find(id);
    const bool is_placed = place != facts.places.end();
    told["readable"] = true;
    told["session_id"] = id == session_id{} ? json(nullptr) : json(hex(id.value));
    told["address"] = is_placed ? json(place->second.address) : json(nullptr);
    told["server_id"] = is_placed ? json(place->second.server.value) : json(nullptr);
    told["identifier"] = text_or_null(identifier_in(of.node->data));
    told["since_ms"] = of.node->about.ctime_ms;
    told["age_ms"] = age_ms(*of.node, facts);
    told["data"] = data_json(of.node->data);
    return told;
}

json contenders_json(const std::vector<contender>& of, const lock_facts& facts) {
    json told = json::array();
    for (const contender& each : of) {
        told.push_back(contender_json(each, facts));
    }
    return told;
}

bytes answer_of(const lock_facts& facts) {
    const lock_queue& queue = facts.queue;
    if (queue.holders.empty()) {
        return fmt::format("node {} is not locked: it has no sequential children", facts.path);
    }
    const contender& first = queue.holders.front();
    bytes who = first.name;
    if (first.node) {
        constexpr double ms_per_second = 1000;
        const std::optional<bytes> identifier = identifier_in(first.node->data);
        const auto place = facts.places.find(first.node->about.ephemeral_owner);
        who += fmt::format(
            " ({}{}session {}, in the queue for {:.1f} s)",
            identifier ? *identifier + ", " : bytes{},
            place == facts.places.end() ? bytes{} : "client " + place->second.address + ", ",
            hex(first.node->about.ephemeral_owner.value),
            static_cast<double>(age_ms(*first.node, facts)) / ms_per_second
        );
    }
    return fmt::format(
        "lock {} is held by {}{}; waiting: {}",
        facts.path,
        who,
        queue.holders.size() == 1 ? bytes{}
                                  : fmt::format(
                                        " and {} more{}",
                                        queue.holders.size() - 1,
                                        std::ranges::all_of(queue.holders, &contender::shares)
                                            ? " readers"
                                            : ", because their recipes ignore each other"
                                    ),
        queue.waiters.size()
    );
}

void tell_lock(const routed_request& asked, const lock_facts& facts) {
    respond_json(
        asked,
        {{"answer", answer_of(facts)},
         {"path", facts.path},
         {"is_lock",
          !facts.queue.holders.empty() &&
              looks_like_lock(facts.path, facts.queue.holders.front().name)},
         {"holders", contenders_json(facts.queue.holders, facts)},
         {"waiters", contenders_json(facts.queue.waiters, facts)},
         {"is_truncated", facts.is_truncated}}
    );
}

void why_lock(const route_context& context, const routed_request& asked) {
    constexpr std::size_t slice = 64;
    constexpr std::size_t size_max = std::size_t{1} << 20U;
    const std::optional<bytes> path = node_path_of(asked);
    if (!path) {
        return;
    }
    zookeeper::children_reading reading;
    reading.path = *path;
    reading.count_max = contender_count_max;
    reading.size_max = size_max;
    reading.with_stat = true;
    reading.with_data = true;
    context.core.ask_in_slices(
        std::move(reading),
        [by = zookeeper::node_reader{asked.by.who, context.access}](
            zookeeper::children_reading& state, server_view& view, replica::instant
        ) { return state.step(view.zookeeper().nodes(), by, slice); },
        [&context, asked](zookeeper::children_reading& read) {
            if (read.failed != errc::ok) {
                return respond_error(asked, read.failed, read.path);
            }
            lock_facts facts{read.path, queue_of(std::move(read.found)), {}, 0, !read.is_last};
            context.core.ask(
                [facts = std::move(facts)](server_view& view, replica::instant now) mutable {
                    return with_places(std::move(facts), view, now);
                },
                [asked](const lock_facts& whole) { tell_lock(asked, whole); }
            );
        }
    );
}

} // namespace

void add_lock_routes(route_table& to, const route_context& context) {
    to.add({"GET", "/v1/locks", operation::read_status, context.serving(get_locks)});
    to.add({"GET", "/v1/why/lock/*", operation::read_node, context.serving(why_lock)});
}

} // namespace conclave::admin
