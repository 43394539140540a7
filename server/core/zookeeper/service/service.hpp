/// The service for ZooKeeper clients: their connections, sessions, znodes and watches.
///
/// Promises about order (zookeeper-protocol 3.2), each kept in one place:
/// - requests of a connection take effect and are answered in the order they came
/// (`request_queue`);
/// - a watch event is in the outbox before every reply that shows the changed state
/// (`apply`);
/// - a write is answered only after it is durable on a quorum (the replica hands out nothing
/// earlier).
#pragma once

#include "server/core/zookeeper/service/budget_delays.hpp"
#include "server/core/zookeeper/service/logins.hpp"
#include "server/core/zookeeper/service/proposer.hpp"
#include "server/core/zookeeper/service/request_flow.hpp"
#include "server/core/zookeeper/service/sequence_watermark.hpp"
#include "server/core/zookeeper/service/session_keeper.hpp"
#include "server/core/zookeeper/service/statistics.hpp"
#include "server/core/zookeeper/service/watch_events.hpp"

#include <conclave/function_ref.hpp>

#include <vector>

namespace conclave::zookeeper {

/// Core thread only.
class service final : public replica::service, private tree::change_listener {
public:
    /// `rows` and `host` must outlive this. @throws rows::corrupt_state if a row is damaged
    service(
        settings configured,
        rows::write_buffer& rows,
        replica::host& host,
        key_budget_receiver key_budgets = {},
        std::function<bool()> are_keys_closed = {}
    );

    // ---- inputs from the network ----

    /// A client connected. Frames of it go to `on_frame`, its end to `on_disconnect`.
    connection_id on_connect(peer_address peer, instant now);

    /// The services of all tenants get their ids from that of `default`.
    [[nodiscard]] connection_id draw_connection_id() { return clients_.draw_id(); }

    void on_connect(connection_id id, peer_address peer, instant now);

    /// Takes one whole frame, without its length. No effect for a connection that is being closed.
    /// `arrived`: when its bytes were read; 0: now.
    void on_frame(connection_id from, bytes_view frame, instant now, time_point arrived = {});

    /// Takes whole frames with their lengths, as long as it wants them and their nodes are in
    /// memory.
    /// @return the rest, which is to be offered again once `wants_frame` holds
    [[nodiscard]] bytes_view
    on_frames(connection_id from, bytes_view frames, instant now, time_point arrived = {});

    /// The connection is gone; also to be called after `client_output::close` was carried out.
    void on_disconnect(connection_id gone);

    /// False while no more frames of this connection should be read, because it has had its turn or
    /// too much of it waits. Ask again after each `take_outputs`.
    [[nodiscard]] bool wants_input(connection_id from) const { return wants_frame(from, {}); }

    /// The same for its next frame, which is known. A write may have to wait where a read need not.
    [[nodiscard]] bool wants_frame(connection_id from, bytes_view frame) const {
        return requests_.wants_frame(from, frame);
    }

    /// Continues with requests that were held back because enough replies waited to be sent
    /// (`client_output::has_more`): those replies are on their way.
    void go_on(connection_id with, instant now) { requests_.go_on(with, now); }

    /// Gives a connection an identity that its owner vouches for. No effect once it is gone.
    void grant(connection_id to, identity proved);

    /// Answers a token of `take_outputs`, once. No effect if its connection is gone.
    void on_login(connection_id of, const sasl::outcome& checked, instant now) {
        logins_.on_login(of, checked, now);
    }

    /// The client has shown a certificate, which was verified, of the holder with that name.
    void on_certificate(connection_id from, bytes subject) {
        logins_.on_certificate(from, std::move(subject));
    }

    /// Appends the frames for clients, and the tokens whose check `on_login` must report.
    void take_outputs(std::vector<client_output>& frames, std::vector<login_token>& logins);

    /// The fingerprints of all revoked certificates: after the start, and after each change.
    [[nodiscard]] std::optional<std::vector<bytes>> take_revocations();

    // ---- commands of operators ----

    /// Closes each connection after the reply to its last accepted write. Requests that get no
    /// reply were not executed. The owner must not give it new connections.
    void begin_stop();

    /// Ends a session as if its client had closed it; a leader alone can. @return false if there is
    /// none, it is ending, or this server does not lead.
    bool end_session(session_id which, instant now) { return keeper_.end_session(which, now); }

    /// They hold from the next handshake on.
    void set_session_timeouts(std::int32_t ms_min, std::int32_t ms_max) {
        settings_.session_timeout_ms_min = ms_min;
        settings_.session_timeout_ms_max = ms_max;
    }

    void set_tenant_budget(replica::prefix_budgets::tenant_budget& whole) {
        delays_.budgets().set_tenant(whole);
    }

    void reset_statistics();
    void reset_connection_statistics();

    // ---- queries ----

    /// Clients of the ensemble's sessions are answered here: it serves, and is no leader that is
    /// to be left alone.
    [[nodiscard]] bool serves_clients() const { return keeper_.serves_clients(); }

    /// There is no leader, and clients that ask for it may read what was applied last.
    [[nodiscard]] bool is_read_only() const { return keeper_.is_read_only(); }

    /// "standalone", "leader", "follower", "observer" or "read-only", as ZooKeeper names
    /// them.
    [[nodiscard]] const char* mode() const;

    /// True if a client without any identity may change the members.
    [[nodiscard]] bool lets_anyone_reconfigure() const {
        return proposer_.lets_anyone_reconfigure();
    }

    [[nodiscard]] status current_status() const;

    [[nodiscard]] const counters& statistics() const { return counters_; }

    [[nodiscard]] const observations& observed() const { return statistics_.observed(); }

    void for_each_connection(function_ref<void(const connection&)> visit) const;

    /// Ascending.
    [[nodiscard]] std::vector<connection_id> connection_ids() const { return clients_.ids(); }

    /// Null if it is gone. Valid until the next input.
    [[nodiscard]] const connection* find_connection(connection_id id) const {
        return clients_.find(id);
    }

    /// The connection that the session is bound to here; null if there is none. Valid as above.
    [[nodiscard]] const connection* connection_of(session_id session) const {
        return clients_.of_session(session);
    }

    [[nodiscard]] const settings& configured() const { return settings_; }

    /// The node /zookeeper/config, empty if there is none.
    [[nodiscard]] bytes configuration_text() const;

    [[nodiscard]] const znode_state& state() const { return state_; }

    [[nodiscard]] const tree::tree& nodes() const { return state_.nodes(); }

    [[nodiscard]] const tree::access_settings& acl_settings() const {
        return settings_.preparation.access;
    }

    /// Since this start, a znode that an anonymous client could not read has been deleted.
    [[nodiscard]] bool has_deleted_unreadable_node() const { return has_deleted_unreadable_node_; }

    [[nodiscard]] const session::session_table& sessions() const { return keeper_.sessions(); }

    [[nodiscard]] const session::watch_table& watches() const { return events_.watches(); }

    [[nodiscard]] const replica::prefix_budgets& budgets() const { return delays_.budgets(); }

private:
    [[nodiscard]] service_context context();

    void on_start() override;
    [[nodiscard]] bytes describe() const override;
    void end_batch() override;
    void on_tick() override;
    [[nodiscard]] time_point next_deadline(time_point latest) const override;
    [[nodiscard]] bool has_work() const override;
    void work() override;
    [[nodiscard]] bool is_waiting() const override;
    void on_barrier(std::uint64_t token, std::uint64_t subject, bool is_confirmed) override;
    void on_leadership_ended() override;
    void before_resending(replica::new_contact why) override;
    [[nodiscard]] bool takes(const replica::forwarded_request& request) const override;

    void on_restored(epoch first) override { state_.jump_after_restore(first); }

    void save() override { state_.save(); }

    [[nodiscard]] rows::digest digest() const override { return nodes().current_digest(); }

    [[nodiscard]] bool has_client_data() const override {
        constexpr std::int64_t reserved_count = 5; // the root counts twice
        if (nodes().node_count() > reserved_count) {
            return true;
        }
        const std::optional<tree::node_view> root = nodes().find("/");
        return root && (root->data_size() != 0 || !root->acl.empty());
    }

    void after_resending(replica::new_contact why) override { keeper_.after_resending(why); }

    void before_sending() override { keeper_.resume_awaited_sessions(); }

    void after_sending() override { keeper_.resume_held_handshakes(); }

    void on_applied() override { keeper_.resume_awaited_writes(); }

    [[nodiscard]] bool on_message(server_id from, bytes_view frame) override {
        return keeper_.on_message(from, frame);
    }

    [[nodiscard]] bool changes_members(const replica::forwarded_request& request) const override {
        return proposer_.changes_members(request);
    }

    [[nodiscard]] bool can_decide(const replica::forwarded_request& request) const override {
        return !proposer_.awaits_newcomers(request);
    }

    [[nodiscard]] bool prepare(const replica::write_request& asked) override {
        return proposer_.prepare(asked);
    }

    void propose_due() override { proposer_.reap_if_due(); }

    void on_members_changed(replica::own_write& own) override { requests_.on_members_changed(own); }

    // apply.cpp
    [[nodiscard]] bool takes(const zab::entry& committed) const override;
    void expect(const std::deque<zab::shared_entry>& committed, std::size_t count) const override;
    [[nodiscard]] bool advance(const zab::entry& committed, replica::own_write* own) override;
    [[nodiscard]] replica::unfinished_entries unfinished() const override;
    void apply(const zab::entry& committed, replica::own_write* own) override;
    void show_members(const zab::entry& committed, bytes_view text) override;
    void on_event(event_type type, bytes_view path, bytes_view acl) override;
    void begin_entry(const zab::entry& committed, replica::own_write* own);
    void set_time_of_nodes();
    [[nodiscard]] write_result tolerate(const misfit& found, zxid at) const;

    settings settings_;
    replica::host& host_;
    const replica::settings& server_ = host_.configured();
    const instant& now_ = host_.time_of_input();
    replica::turn_schedule& turns_ = host_.turns();
    replica::load_profile& profile_ = host_.profile();

    znode_state state_;
    std::optional<unfinished_entry> applying_;
    zxid changed_at_;
    client_table clients_{server_.boot};
    counters counters_;
    std::int64_t reply_size_before_ = 0; ///< `counters::response_bytes` before this batch
    rate_limited_log complaints_;
    sequence_watermark sequences_;
    bool have_revocations_changed_ = true;
    bool has_deleted_unreadable_node_ = false;

    watch_events events_{host_, clients_, state_.nodes(), settings_.preparation.access, counters_};
    request_statistics statistics_;
    logins logins_;
    session_keeper keeper_;
    request_flow requests_;
    budget_delays delays_;
    proposer proposer_;
};

} // namespace conclave::zookeeper
