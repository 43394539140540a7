#include "test/simulation/ensemble/neighbors.hpp"

#include <fmt/format.h>

namespace conclave::ensemble {

namespace {

using entries::tenant_change;

constexpr std::int32_t xid_of_reads = 7;
constexpr std::array<bytes_view, 5> shared_paths{"/a", "/b", "/a/x", "/c", "/c/d"};

entries::limit_value limit_of(tenant_limit which, std::int64_t value) {
    return {static_cast<std::uint8_t>(which), value};
}

} // namespace

neighbors::neighbors(
    std::uint64_t seed,
    subject tested,
    key_server_host& host,
    const key_world::server_map& servers,
    schedule& events,
    coverage& reached
)
    : random_(seed * 31 + 7)
    , tested_(tested)
    , host_(host)
    , servers_(servers)
    , events_(events)
    , reached_(reached) {}

void neighbors::begin() {
    for (const bytes_view each :
         {bytes_view{"blue"},
          bytes_view{"blue"},
          bytes_view{"gray"},
          tested_.name.empty() ? subject::red : bytes_view{}}) {
        act(visitors_.emplace_back(bytes{each}));
    }
    act_as_operator();
}

server& neighbors::any_server() {
    return *std::next(servers_.begin(), static_cast<long>(random_.below(servers_.size())))->second;
}

void neighbors::input_to(server& at, std::function<void()> what) {
    if (at.is_running()) {
        host_.input(at, [what = std::move(what)](core::server&) { what(); });
    }
}

// ---- the operator ----

void neighbors::act_as_operator() {
    using std::chrono::milliseconds;
    server& at = any_server();
    const bool has_red = at.is_running() && at.running->tenants().find(subject::red) != nullptr;
    if (is_healing_ && has_red) {
        return;
    }
    input_to(at, [this, &at] { change_tenants(at); });
    events_.after(random_.between(milliseconds{1}, milliseconds{has_red ? 600 : 60}), [this] {
        act_as_operator();
    });
}

void neighbors::change_tenants(server& at) {
    using enum tenant_limit;
    tenants::router& all = at.running->tenants();
    if (all.find("gray") != nullptr && random_.chance(0.5)) {
        return load_gray(at);
    }
    tenant_change next{tenant_change::verb::create, bytes{subject::red}};
    if (all.find(subject::red) != nullptr) {
        next.name = all.find("blue") == nullptr || random_.chance(0.2) ? "blue" : "gray";
        next.limits = {
            limit_of(size, 2000 + static_cast<std::int64_t>(random_.below(20'000))),
            limit_of(write_rate, random_.chance(0.5) ? 20 : entries::limit_value::usual),
            limit_of(session_timeout_max, 3000),
            limit_of(auto_compaction, 1000)};
        if (all.find(next.name) != nullptr) {
            const bool deletes = next.name == "gray" && random_.chance(0.4);
            next.what = deletes ? tenant_change::verb::remove : tenant_change::verb::set;
            reached_.tenants_deleted += deletes ? 1 : 0;
        }
    }
    static_cast<void>(all.changes().submit(encode(next), host_.clock_of(at)));
}

/// Sends steps of a load without awaiting them, so that they also arrive twice, or not at all.
void neighbors::load_gray(server& at) {
    using enum entries::tenant_load::verb;
    tenants::router& all = at.running->tenants();
    bytes part;
    entries::tenant_load::append_row(
        part, conclave::rows::table::meta, "unknown", "to this release"
    );
    entries::tenant_load step{begin, "gray", 1 + random_.below(3), all.find("gray")->id()};
    step.revision = std::numeric_limits<std::int64_t>::max();
    step.seen = zxid{epoch{static_cast<std::uint32_t>(random_.below(100))}, 7};
    step.replaces_data = step.rewinds = random_.chance(0.7);
    for (const auto next : {begin, rows, publish}) {
        step.what = next;
        step.rows = next == rows ? part : bytes_view{};
        if (random_.chance(0.9)) {
            static_cast<void>(all.changes().submit(encode(step), host_.clock_of(at)));
        }
        step.checksum = next == rows ? step.checksum_after() : 0;
    }
    reached_.tenants_loaded += all.listed().find("gray")->load_token != 0 ? 1 : 0;
}

// ---- clients ----

void neighbors::act(visitor& as) {
    if (is_healing_) {
        return;
    }
    as.at = as.at != nullptr && as.at->boot == as.boot ? as.at : nullptr;
    server& at = as.at != nullptr ? *as.at : any_server();
    input_to(at, [this, &as, &at] {
        if (as.at == nullptr && !is_healing_ && !at.is_stopping) {
            connect(as, at);
        } else if (as.at != &at || as.boot != at.boot) {
            return;
        } else if (random_.chance(0.01)) {
            disconnect(as);
        } else {
            random_.chance(0.5) ? send_request(as) : begin_call(as);
        }
    });
    using std::chrono::milliseconds;
    events_.after(random_.between(milliseconds{1}, milliseconds{80}), [this, &as] { act(as); });
}

void neighbors::connect(visitor& as, server& to) {
    const replica::instant now = host_.clock_of(to);
    const tenants::tenant* const own = to.running->tenants().find(as.tenant);
    as = {
        as.tenant, &to, to.boot, fmt::format("<tenant {}>", own != nullptr ? own->id().value : 0)};
    const auto [id, is_admitted] = to.running->connect(as.tenant, {"127.0.0.2", 1}, now);
    as.session_connection = id;
    as.key_connection = next_key_connection_++;
    if (!to.running->open_calls(as.tenant, as.key_connection, "127.0.0.2:2", now) || !is_admitted) {
        return disconnect(as);
    }
    to.running->zookeeper_of(id).on_frame(id, test::connect_frame(1000), now);
}

void neighbors::disconnect(visitor& as) {
    core::server& from = *as.at->running;
    from.disconnect(as.session_connection);
    for (const auto& [stream, what] : std::exchange(as.open_calls, {})) {
        if (etcd::service* const own = from.etcd_of(as.key_connection)) {
            own->on_call_gone({as.key_connection, stream}, host_.clock_of(*as.at));
        }
    }
    from.close_calls(as.key_connection);
    as.at = nullptr;
}

void neighbors::send_request(visitor& as) {
    const bytes_view path = shared_paths.at(random_.below(shared_paths.size()));
    const bytes data = as.mark + bytes(random_.below(1500), '.');
    const std::array frames{
        test::create_frame(1, path, data),
        test::create_frame(1, path, data, create_mode::ephemeral),
        test::request_frame(1, opcode::set_data, path, data, std::int32_t{-1}),
        test::request_frame(1, opcode::remove, path, std::int32_t{-1}),
        test::request_frame(1, opcode::sync, path),
        test::request_frame(xid_of_reads, opcode::get_data, path, true)};
    const bytes& frame = frames.at(random_.below(frames.size()));
    zookeeper::service& to = as.at->running->zookeeper_of(as.session_connection);
    if (as.replies.handshake && to.wants_frame(as.session_connection, frame)) {
        to.on_frame(as.session_connection, frame, host_.clock_of(*as.at));
    }
}

void neighbors::begin_call(visitor& as) {
    const bytes_view key = hot_keys[random_.below(hot_keys.size())];
    const bytes value = as.mark + bytes(random_.below(1500), '.');
    kv::range_request everything;
    everything.key = everything.range_end = open_end;
    kv::delete_range_request deletion;
    deletion.key = deletion.range_end = open_end;
    kv::compaction_request compaction;
    compaction.revision = as.revision;
    kv::lease_grant_request grant;
    grant.ttl = 2;
    const std::array<std::pair<kv::method, bytes>, 8> calls{{
        {kv::method::put, kv::encode(kv::put_request{key, value})},
        {kv::method::put, kv::encode(kv::put_request{key, value})},
        {kv::method::put, kv::encode(kv::put_request{key, value})},
        {kv::method::range, kv::encode(everything)},
        {kv::method::range, kv::encode(everything)},
        {kv::method::delete_range, kv::encode(deletion)},
        {kv::method::compact, kv::encode(compaction)},
        {kv::method::lease_grant, kv::encode(grant)},
    }};
    const auto& [what, request] = calls.at(random_.below(calls.size()));
    const kv::call next{{as.key_connection, ++as.stream_count}, what, request};
    etcd::service* const to = as.at->running->etcd_of(as.key_connection);
    if (to != nullptr && to->wants_call(next)) {
        as.open_calls[next.id.stream] = what;
        to->on_calls({&next, 1}, host_.clock_of(*as.at));
    }
}

// ---- checks ----

void neighbors::observe(server& from, const core::outputs& out) {
    const std::vector<std::uint32_t> closings = from.running->take_etcd_port_work().closings;
    for (visitor& each : visitors_) {
        if (each.at != &from || each.boot != from.boot) {
            continue;
        }
        bool is_closed = std::ranges::contains(closings, each.key_connection);
        for (const zookeeper::client_output& sent : out.clients) {
            if (sent.to == each.session_connection) {
                each.replies.append(sent.frames);
                is_closed |= sent.close;
            }
        }
        check_replies(each);
        for (const kv::call_output& sent : out.calls) {
            sent.to.connection == each.key_connection ? check_answer(each, sent) : void();
        }
        if (is_closed) {
            disconnect(each);
        }
    }
}

void neighbors::check_replies(visitor& of) {
    while (!of.replies.frames.empty()) {
        const test::received_frame reply = of.replies.take();
        reached_.tenant_writes_over_quota += reply.header.error == errc::quota_exceeded ? 1 : 0;
        if (reply.header.id.value == xid_of_reads && reply.header.error == errc::ok) {
            ++reached_.neighbor_reads;
            if (!reply.text().starts_with(of.mark)) {
                violated("T1: {} reads the znode of another tenant: {}", of.mark, reply.text());
            }
        }
    }
}

void neighbors::check_answer(visitor& of, const kv::call_output& answer) {
    const auto ended =
        answer.end ? of.open_calls.extract(answer.to.stream) : decltype(of.open_calls)::node_type{};
    reached_.tenant_writes_over_quota += answer.end == kv::error::no_space ? 1 : 0;
    if (!ended || ended.mapped() != kv::method::range || answer.end != kv::error::none) {
        return;
    }
    const bytes message = kv::call_output{answer}.take_whole();
    const kv::range_response found = kv::decode<kv::range_response>(message).value();
    of.revision = found.header->revision;
    for (const auto& each : found.kvs) {
        ++reached_.neighbor_reads;
        if (!each.value.starts_with(of.mark)) {
            violated("T1: {} reads the key of another tenant: {}", of.mark, each.value);
        }
    }
}

// ---- the end ----

void neighbors::behave() {
    is_healing_ = true;
    for (visitor& each : visitors_) {
        if (each.at != nullptr && each.at->boot == each.boot) {
            input_to(*each.at, [this, &each] { each.at != nullptr ? disconnect(each) : void(); });
        }
    }
}

bool neighbors::is_settled() const {
    return std::ranges::all_of(servers_, [&](const auto& one) {
        return std::ranges::all_of(visitors_, [&](const visitor& each) {
            const subject other{each.tenant};
            const core::server& at = *one.second->running;
            return other.zookeeper(at).sessions().count() == 0 &&
                   other.etcd(at).leases().count() == 0 &&
                   !other.etcd(at).keys().has_unfinished() &&
                   at.tenants().listed().deleted().empty() && at.tenants().listed().loads().empty();
        });
    });
}

void neighbors::check_final_state() const {
    const auto state_of = [&](const core::server& at) {
        std::vector<std::tuple<rows::digest, rows::digest, std::int64_t>> all;
        for (const visitor& each : visitors_) {
            const subject other{each.tenant};
            const tree::tree& nodes = other.zookeeper(at).nodes();
            other.etcd(at).keys().check_rows([] {});
            all.emplace_back(
                nodes.compute_digest(),
                other.etcd(at).keys().digest(),
                each.tenant.empty() ? 0 : nodes.stored_size()
            );
        }
        return std::pair{all, at.tenants().listed().newest()};
    };
    const server& first = *servers_.begin()->second;
    for (const auto& [id, each] : servers_) {
        if (state_of(*each->running) != state_of(*first.running)) {
            violated(
                "T2: the tenants of server {} differ from those of server {}",
                id.value,
                first.id.value
            );
        }
    }
}

} // namespace conclave::ensemble
