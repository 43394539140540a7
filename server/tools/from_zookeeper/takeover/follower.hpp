/// Keeps a copy of a running ZooKeeper up to date, and finishes it at the switch.
#pragma once

#include "server/tools/from_zookeeper/takeover/finishing.hpp"
#include "server/tools/from_zookeeper/takeover/source.hpp"

#include <memory>
#include <mutex>

namespace conclave::takeover {

/// Owns the folder `takeover`, the copy and the proof, on the thread that calls `run`. Its other
/// threads only wait for input and post events. Each new server has its own follower; they do not
/// talk to each other.
class follower {
public:
    /// @throws std::runtime_error if the directory cannot be used
    explicit follower(follower_settings settings);

    /// Follows until a server can start on the data directory. The ports of that server are held
    /// from then on, until this object or the program is replaced.
    /// @throws maintenance::interruption after a signal; the next run continues the copy
    /// @throws std::runtime_error if ZooKeeper cannot be followed
    void run();

    /// Any thread may call this.
    [[nodiscard]] status current() const {
        const std::lock_guard lock{published_mutex_};
        return published_;
    }

private:
    // follower.cpp
    void start_threads();
    void on(const event::receiving& what, instant at);
    void on(const event::snapshot& what, instant at);
    void on(const event::committed& what, instant at);
    void on(const event::linked& what, instant at);
    void on(const event::members& what, instant at);
    void on(const event::pinged& what, instant at);
    void on(const event::echoed& what, instant at);
    void on(const event::unlinked& what, instant at);
    void on(const event::failed& what, instant at);
    void on(const event::member_seen& what, instant at);
    void watch_mismatch(instant now);
    void discard_copy(const std::string& reason);
    void review_listeners_if_due(instant now);
    void save_if_due(instant now);
    [[nodiscard]] std::string origin() const;

    [[nodiscard]] bool has_copy() const { return copy_ && copy_->nodes().is_complete(); }

    [[nodiscard]] bool is_proved() const {
        return proof_.holds() && has_copy() && copy_->mismatch().empty();
    }

    // follower_switch.cpp
    void on(const event::left_behind& what, instant at);
    void on(finish_request& what, instant at);
    void advance_switch(instant now);
    [[nodiscard]] bool is_copy_final() const;
    [[nodiscard]] bool is_old_ensemble_gone() const;
    [[nodiscard]] std::string objection_to(const finish_order& order) const;
    [[nodiscard]] bool may_switch_unasked();
    [[nodiscard]] result<void, std::string> hold_ports();
    void finish_with(const finish_order& order);
    [[nodiscard]] fence::takeover_record make_record(fence::takeover_ending ending) const;

    // follower_status.cpp
    void publish();
    [[nodiscard]] findings review_new_server() const;
    void describe_copy(status& to);
    void describe_servers(status& to) const;
    void describe_state(status& to) const;

    const follower_settings settings_;
    txnlog::directory_lock lock_;
    std::unique_ptr<stored_copy> copy_; ///< null before the first snapshot
    switch_proof proof_;
    /// The old server whose place this one takes; see `is_replaced_in_place`.
    std::optional<server_id> replaced_;
    bool is_copying_ = false;
    bool has_discarded_copy_ = false;
    bool is_finished_ = false;
    bool has_early_servers_ = false; ///< other new servers ran while ZooKeeper accepted writes
    std::string link_problem_;
    std::string members_problem_; ///< see `objection_to_members`
    findings of_listeners_;
    std::string obstacle_; ///< to the switch, although ZooKeeper is stopped
    std::optional<instant> first_link_due_;
    std::optional<instant> mismatch_since_;
    instant save_due_;
    instant listeners_due_;

    instant current_at_ = std::chrono::steady_clock::now(); ///< the copy had everything then
    std::chrono::nanoseconds echo_time_{};                  ///< from the request to this thread
    zxid last_proposed_;
    std::int64_t ping_count_ = 0;
    /// An atomic shared_ptr would not do: libstdc++ 12 ends its `load` with a relaxed unlock, so on
    /// arm64 a reader can get the next pointer with the previous owner.
    mutable std::mutex published_mutex_;
    status published_;

    std::optional<finish_request> request_;
    instant requested_at_;
    std::vector<fence::descriptor> held_ports_;

    inbox inbox_;
    link_hints hints_;
    std::jthread source_; ///< the threads come last, so that they end first
    std::vector<std::jthread> member_watches_;
    std::jthread new_server_watch_;
    std::jthread commands_;
};

} // namespace conclave::takeover
