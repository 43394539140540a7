#include "server/ports/admin/view/server_view.hpp"

#include "server/ports/admin/facts/values.hpp"

#include <conclave/server_list.hpp>
#include <conclave/text.hpp>

#include <cmath>
#include <ranges>
#include <utility>

namespace conclave::admin {

namespace {

/// Takes role and ports from the present members, because reconfig may have changed them.
void follow_own_line(membership_facts& member, std::uint32_t id) {
    const std::string key = "server." + std::to_string(id) + '=';
    for (const std::string_view line : text::split(member.text, '\n')) {
        if (!line.starts_with(key)) {
            continue;
        }
        if (const auto own = parse_server(line.substr(key.size()))) {
            member.election_port = own->addresses.front().election_port;
            member.quorum_port = own->addresses.front().quorum_port;
            member.is_observer = own->role == server_role::observer;
        }
    }
}

} // namespace

server_view::server_view(core::server& server, view_settings configured)
    : replica_(server), shared_(std::make_shared<shared_parts>(std::move(configured), server)) {}

std::optional<server_view> server_view::of_tenant(bytes_view name) const {
    server_view other = *this;
    other.tenant_ = name.empty() ? nullptr : replica_.tenants().wake(name);
    return name.empty() || other.tenant_ != nullptr ? std::optional{other} : std::nullopt;
}

std::vector<tenants::usage> server_view::tenant_usage() const {
    if (tenant_ != nullptr) {
        return {tenant_->current_usage()};
    }
    std::vector<tenants::usage> all;
    for (const auto& [name, each] : replica_.tenants().listed().all()) {
        all.push_back(replica_.tenants().find(name)->current_usage());
    }
    return all;
}

const member_directory& server_view::others() const {
    static const member_directory none;
    return tenant_ == nullptr ? shared_->watch.others() : none;
}

call_observer& server_view::calls_of(const tenants::tenant* which) const {
    const tenant_id id = which != nullptr ? which->id() : tenant_id{};
    if (const auto known = shared_->calls.find(id); known != shared_->calls.end()) {
        return known->second;
    }
    const etcd::service& keys = which != nullptr ? which->etcd() : replica_.etcd();
    const auto user_of = [&keys](const kv::call& of) {
        return keys.user_of(of);
    };
    const auto threshold = replica_.zookeeper().observed().slow_threshold();
    const bytes name = which != nullptr ? which->name() : bytes{};
    call_observer& added = shared_->calls.try_emplace(id, threshold, user_of, name).first->second;
    added.set_audit(shared_->audit);
    return added;
}

void server_view::set_audit(call_observer::audit_sink to) {
    shared_->audit = std::move(to);
    for (auto& [id, each] : shared_->calls) {
        each.set_audit(shared_->audit);
    }
}

namespace {

/// Steps differ in their time, so the measured time is divided among them evenly.
client_load load_of(const replica::load_share& client, const replica::load_report& in) {
    using seconds = std::chrono::duration<double>;
    const double period = std::max(1.0, seconds{in.period}.count());
    const double busy_share = std::min(1.0, seconds{in.busy}.count() / period);
    return {
        client,
        busy_share * static_cast<double>(client.steps) / static_cast<double>(in.steps),
        static_cast<double>(client.operation_count) / period};
}

constexpr std::size_t client_count_max = 10;
constexpr std::size_t quota_count_max = 10'000;

/// Each scrape reads the quotas of all tenants, so one tenant must not make it long.
constexpr std::size_t quota_count_max_of_tenant = 500;

std::optional<tree::quota_status> status_of_quota(const tree::tree& in, bytes_view path) {
    constexpr std::size_t path_size_max = 1024;
    return path.size() <= path_size_max ? in.quota_of(path) : std::nullopt;
}

/// The recent load of each tenant that has any, and of `default` under the empty name. All share
/// the time of the core thread, so each report counts the steps of all.
std::map<bytes, replica::load_report> loads_of(const core::server& server, replica::instant now) {
    std::map<bytes, replica::load_report> all{{"", server.recent_load(now)}};
    replica::load_report& whole = all.begin()->second;
    for (const tenants::tenant* each : server.tenants().due_soon()) {
        replica::load_report own = each->host().profile().report(now.monotonic);
        if (own.steps != 0) {
            whole.steps += own.steps;
            all.emplace(each->host().tenant().name, std::move(own));
        }
    }
    for (auto& [name, each] : all) {
        each.period = whole.period;
        each.busy = whole.busy;
        each.steps = whole.steps;
    }
    return all;
}

/// The work for the writes of other servers belongs to their clients.
std::vector<busy_client> busiest_clients(const std::map<bytes, replica::load_report>& loads) {
    std::multimap<std::uint64_t, busy_client, std::greater<>> by_steps;
    for (const auto& [tenant, recent] : loads) {
        for (const replica::load_share& each :
             recent.shares | std::views::take(2 * client_count_max)) {
            const client_load load = load_of(each, recent);
            if (!each.address.starts_with("server ")) {
                by_steps.emplace(
                    each.steps,
                    busy_client{
                        each.address,
                        each.session,
                        std::llround(100 * load.time_share),
                        std::llround(load.operation_rate),
                        tenant}
                );
            }
        }
    }
    return by_steps | std::views::values | std::views::take(client_count_max) |
           std::ranges::to<std::vector>();
}

} // namespace

void server_view::look_around(replica::instant now) {
    shared_->watch.report(now, busiest_clients(loads_of(replica_, now)));
    if (const std::uint64_t count = replica_.tenants().deletion_count();
        std::exchange(shared_->deletion_count, count) != count) {
        std::erase_if(shared_->calls, [this](const auto& each) {
            return each.first != tenant_id{} && !replica_.tenants().exists(each.first);
        });
    }
    if (!replica_.is_witness() && shared_->history.is_due(now.monotonic)) {
        shared_->history.add(
            replica_.statistics(), replica_.current_status(now), now, calls().totals()
        );
    }
}

std::optional<client_place> server_view::place_of(session_id session, replica::instant now) const {
    if (const zookeeper::connection* const here = zookeeper().connection_of(session)) {
        return client_place{replica_.self(), address(here->peer).substr(1), now.monotonic};
    }
    const client_place* const elsewhere = others().place_of(session);
    return elsewhere == nullptr ? std::nullopt : std::optional{*elsewhere};
}

server_facts server_view::server_now(replica::instant now) const {
    core::status status = replica_.current_status(now);
    core::counters counted = replica_.statistics();
    if (tenant_ != nullptr) {
        static_cast<zookeeper::status&>(status) = zookeeper().current_status();
        static_cast<zookeeper::counters&>(counted) = zookeeper().statistics();
        counted.calls = etcd().call_counts();
        status.last_applied = zookeeper().state().zxids().value().newest;
    }
    status.serving &= !replica::sends_clients_away(replica_.current_availability());
    return {
        shared_->settings.version,
        replica_.is_witness() ? "witness" : zookeeper().mode(),
        zookeeper().is_read_only(),
        std::move(status),
        counted};
}

measured_facts server_view::measured_now(const access::caller& by, replica::instant now) {
    measured_facts measured{
        server_now(now),
        replica_.current_ensemble_status(),
        network_now(),
        quotas(by),
        shared_->settings.summaries ? shared_->settings.summaries() : std::vector<summary>{},
        sizes(),
        links(),
        talk_now(by),
        replica_.reports().disks(),
        keys_now()};
    measured.scrub = shared_->settings.scrub ? shared_->settings.scrub()
                                             : scrub_facts{.started_ms = now.wall_ms};
    measured.is_witness = replica_.is_witness();
    if (measured.is_witness) {
        measured.scrub.last_pass.reset(); // it has read the temporary checkpoint
        measured.scrub.last_complete_pass.reset();
    }
    measured.health = health_now(now);
    measured.wall_ms = now.wall_ms;
    return measured;
}

bytes server_view::registered_metrics(bool is_etcd_port, replica::instant now) const {
    prometheus::exposition out;
    for (const metric_source& each : shared_->settings.metrics) {
        if (each.is_on_etcd_port || !is_etcd_port) {
            each.write(out, now);
        }
    }
    return out.take();
}

key_facts server_view::keys_now() const {
    const kv::state& keys = etcd().keys();
    return {
        .has_port = shared_->settings.etcd_addresses && !shared_->settings.etcd_addresses().empty(),
        .is_authentication_enabled = keys.access().is_enabled(),
        .key_count = keys.key_count(),
        .size = keys.live_size(),
        .stored_size = keys.stored_size(),
        .quota = etcd().configured().quota,
        .quota_used = etcd().quota().used_size(),
        .revision = keys.revision(),
        .compacted = keys.compacted(),
        .lease_count = static_cast<std::int64_t>(etcd().leases().count()),
        .expired_lease_count = etcd().expired().count(),
        .watcher_count = static_cast<std::int64_t>(etcd().key_watches().watch_count()),
        .behind_watcher_count = static_cast<std::int64_t>(etcd().key_watches().behind_count()),
        .lock_waiter_count = calls().lock_waiter_count(),
        .calls = calls().totals()};
}

namespace {

/// Quotas do not nest: one above the path takes the budget, and one below it leaves no place.
bytes place_for_quota(const tree::tree& nodes, const bytes& path) {
    if (path.size() <= 1) {
        return path;
    }
    if (const auto above = nodes.quota_of(path)) {
        return bytes{above->prefix};
    }
    return nodes.find("/zookeeper/quota" + path) ? bytes{} : path;
}

} // namespace

load_facts server_view::load_now(const access::caller& by, replica::instant now) const {
    constexpr std::size_t budget_count_max = 1000;
    using seconds = std::chrono::duration<double>;
    const auto loads =
        tenant_ == nullptr ? loads_of(replica_, now) : std::map<bytes, replica::load_report>{};
    replica::load_report recent =
        tenant_ == nullptr ? loads.at("") : tenant_->host().profile().report(now.monotonic);
    const double period = std::max(1.0, seconds{recent.period}.count());
    const double busy_share = std::min(1.0, seconds{recent.busy}.count() / period);
    load_facts made{recent.period, busy_share, recent.longest_stretch, {}, {}};
    recent.shares.resize(std::min(recent.shares.size(), client_count_max));
    visible_names names{*this, by};
    for (replica::load_share& each : recent.shares) {
        if (each.is_etcd) {
            each.prefix = names.shows_keys() ? each.prefix : bytes{};
        } else if (bytes part = names.part_of(each.prefix); part != each.prefix) {
            each.prefix = part == "/" ? bytes{} : std::move(part);
        }
        made.clients.emplace_back(load_of(each, recent)).limited_prefix =
            each.is_etcd ? each.prefix : place_for_quota(zookeeper().nodes(), each.prefix);
    }
    const auto add_budgets = [&](bool is_etcd, const replica::prefix_budgets& from) {
        auto next = from.all().begin();
        for (std::size_t count = 0; count < budget_count_max && next != from.all().end(); ++count) {
            const auto& [prefix, each] = *next;
            const replica::time_point due =
                std::max({each.reads.due(), each.writes.due(), each.sizes.due()});
            if (is_etcd ? names.shows_keys() : names.shows(prefix)) {
                made.budgets.push_back({is_etcd, prefix, each, due > now.monotonic});
            }
            ++next;
        }
    };
    add_budgets(false, zookeeper().budgets());
    add_budgets(true, etcd().budgets());
    const auto add_others = [&](server_id at, const std::vector<busy_client>& all) {
        for (const auto& [address, session, percent, rate, tenant] : all) {
            if (tenant.empty() ? at != replica_.self() : by.is == access::role::operator_) {
                made.other_clients.push_back({at, address, session, percent, rate, tenant});
            }
        }
    };
    add_others(replica_.self(), busiest_clients(loads));
    for (const zab::member& member : replica_.members().stable.members) {
        const member_contact* const contact = others().find(member.id);
        if (contact != nullptr && contact->is_heard(now.monotonic)) {
            add_others(member.id, contact->last.busiest);
        }
    }
    return made;
}

std::vector<link_facts> server_view::links() const {
    return shared_->settings.links ? shared_->settings.links() : std::vector<link_facts>{};
}

talk_facts server_view::talk_now(const access::caller& by) const {
    const zookeeper::observations& seen = zookeeper().observed();
    visible_names names{*this, by};
    const auto visible = [&](std::vector<replica::top_talkers::talker> all) {
        std::erase_if(all, [&](const auto& each) { return !names.shows(each.name); });
        return all;
    };
    return {
        seen.operations(),
        visible(seen.talkers().list()),
        seen.slow_count(),
        visible(seen.subtrees().list())};
}

configuration_facts server_view::configuration_now() const {
    configuration_facts now = shared_->settings.configured;
    if (tenant_ != nullptr) { // the ports of `default` would lead its clients astray
        const auto& ports = shared_->settings.tenant_client_ports;
        const auto own = ports.find(tenant());
        now.client_port = own != ports.end() ? own->second : 0;
        now.secure_client_port = own != ports.end() ? -1 : now.secure_client_port;
        now.session_timeout_ms_min = zookeeper().configured().session_timeout_ms_min;
        now.session_timeout_ms_max = zookeeper().configured().session_timeout_ms_max;
        now.membership.reset();
    }
    if (now.membership) {
        now.membership->text = zookeeper().configuration_text();
        follow_own_line(*now.membership, now.server_id);
    }
    return now;
}

directory_sizes server_view::sizes() const {
    return shared_->settings.sizes ? shared_->settings.sizes() : directory_sizes{};
}

network_facts server_view::network_now() const {
    network_facts now = shared_->settings.network ? shared_->settings.network() : network_facts{};
    now.connections_rejected -= shared_->network_at_reset.connections_rejected;
    now.connections_closed -= shared_->network_at_reset.connections_closed;
    return now;
}

std::vector<quota_facts> server_view::quotas(const access::caller& by) const {
    std::vector<quota_facts> found;
    const tree::tree& nodes = zookeeper().nodes();
    visible_names visible{*this, by};
    for (const auto& [prefix, armed] : nodes.quotas().all() | std::views::take(quota_count_max)) {
        const std::optional<tree::quota_status> status = status_of_quota(nodes, prefix);
        if (!status || !visible.shows(prefix)) {
            continue;
        }
        const quota_facts facts = facts_of_quota(*status);
        // A deeper one without sizes only holds rate limits, which ZooKeeper does not have.
        if (facts.count_limit >= 0 || facts.bytes_limit >= 0 || prefix.rfind('/') == 0) {
            found.push_back(facts);
        }
    }
    return found;
}

std::vector<std::pair<bytes, double>> server_view::fullest_quotas() const {
    std::vector<std::pair<bytes, double>> found;
    const auto add = [&](bytes_view name, const tree::tree& nodes) {
        double fullest = -1;
        const auto count = name == default_tenant ? quota_count_max : quota_count_max_of_tenant;
        for (const auto& [prefix, armed] : nodes.quotas().all() | std::views::take(count)) {
            const quota_facts each =
                status_of_quota(nodes, prefix).transform(facts_of_quota).value_or(quota_facts{});
            for (const auto& [used, limit] :
                 {std::pair{each.count_used, each.count_limit},
                  std::pair{each.bytes_used, each.bytes_limit}}) {
                fullest =
                    limit > 0
                        ? std::max(fullest, static_cast<double>(used) / static_cast<double>(limit))
                        : fullest;
            }
        }
        fullest >= 0 ? void(found.emplace_back(name, fullest)) : void();
    };
    add(tenant_ != nullptr ? tenant() : default_tenant, zookeeper().nodes());
    if (tenant_ == nullptr) {
        for (const auto& [name, listed] : replica_.tenants().listed().all()) {
            add(name, replica_.tenants().find(name)->zookeeper().nodes());
        }
    }
    return found;
}

connection_facts server_view::facts_of(const zookeeper::connection& which) const {
    const bool is_read =
        which.phase != zookeeper::connection_phase::closing && zookeeper().wants_input(which.id);
    return {
        which.id,
        which.peer,
        which.session,
        which.timeout_ms,
        is_read,
        which.waiting.size(),
        which.statistics};
}

std::int64_t
server_view::expiry_wall_ms(const zookeeper::connection& of, replica::instant now) const {
    if (const session::session_state* const state = zookeeper().sessions().find(of.session)) {
        return now.wall_ms + (state->deadline - now.monotonic) / std::chrono::milliseconds{1};
    }
    return of.statistics.established_wall_ms + shared_->settings.handshake_timeout.count();
}

bool server_view::tells_of(bytes_view path, session::watcher_id watcher) const {
    using selection = session::watch_selection;
    const session::watch_table& table = zookeeper().watches();
    return table.contains(watcher, path, selection::data) ||
           table.contains(watcher, path, selection::persistent) ||
           table.contains(watcher, path, selection::recursive);
}

void server_view::reset_server() {
    calls().reset();
    if (tenant_ != nullptr) {
        tenant_->zookeeper().reset_statistics();
        return tenant_->etcd().reset_statistics();
    }
    replica_.reset_statistics();
    shared_->network_at_reset =
        shared_->settings.network ? shared_->settings.network() : network_facts{};
}

} // namespace conclave::admin
