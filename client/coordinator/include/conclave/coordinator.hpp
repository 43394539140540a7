/// A client for services: it outlives its sessions, and supervises locks and leadership. This
/// header does not include Boost.
#pragma once

#include <conclave/client/error.hpp>
#include <conclave/client/transaction.hpp>
#include <conclave/coordinator/handles.hpp>
#include <conclave/coordinator/settings.hpp>
#include <conclave/recipes/contender.hpp>
#include <conclave/recipes/error.hpp>
#include <conclave/recipes/layout.hpp>
#include <conclave/recipes/service_instance.hpp>
#include <conclave/recipes/tree_change.hpp>

#include <stop_token>

namespace conclave {

/// The options of `coordinator::run_as_leader` and `coordinator::run_with_lock`.
struct ownership_options {
    /// The name under which other programs see this one. The default is "host:pid".
    std::string identifier{};
    recipes::layout names = recipes::layout::curator;
    /// The time that the function has for returning after a stop request. The default is a quarter
    /// of the session timeout, and the maximum is a third.
    std::optional<std::chrono::milliseconds> grace{};
    /// Aborts the process if the function is still running at the end of the grace period, because
    /// another program may then own the lock. Turn it off only if all effects of the function are
    /// fenced.
    bool aborts_if_overdue = true;
    /// Makes the call leave the queue, or stop the function, and return.
    std::stop_token stop{};
    /// For `run_with_lock`: the longest wait for the lock. With 0, it takes only a free lock.
    std::optional<std::chrono::milliseconds> wait_limit{};
};

/// The result of `coordinator::run_with_lock`.
enum class lock_outcome : std::uint8_t {
    completed,    ///< The function has run and returned without a stop request.
    interrupted,  ///< The function was asked to stop, so its work may be incomplete.
    not_acquired, ///< The function has not run.
};

/// Sleeps for `time`, or until a stop is requested. Returns false in the second case.
bool sleep_for(const std::stop_token& stop, std::chrono::milliseconds time);

/// One client of a Conclave or ZooKeeper ensemble for a whole program. When its session expires, it
/// opens a new one and restores its candidates, registrations, watches and caches.
///
///     conclave::coordinator zk{{.servers = "localhost:2181"}};
///     zk.run_as_leader("/scheduler", [](std::stop_token stop, std::int64_t fencing_token) { ...
///     });
///
/// **Threads**: any number of threads can use it at the same time. It has one thread for the
/// connection and one for callbacks, so a slow callback delays only other callbacks. A callback may
/// call the coordinator, but must not destroy it or throw.
///
/// **Errors** are thrown as `std::system_error`, with the path in the message and a code of
/// `conclave::errc`, `client::error` or `recipes::error`. In a child process after `fork`, calls
/// fail with `client::error::forked`.
class coordinator {
public:
    /// The work of a leader or the owner of a lock. It must return soon after `stop` is requested.
    /// `fencing_token` is higher for every later owner.
    using function = std::function<void(std::stop_token stop, std::int64_t fencing_token)>;

    /// Gets the changed paths of a cache, or an empty list if there were too many to remember.
    using cache_callback =
        std::function<void(const cache& nodes, const std::vector<recipes::tree_change>& changes)>;

    /// Waits until a server has accepted the first session.
    /// @throws std::invalid_argument  if a setting is invalid
    /// @throws std::runtime_error  if a file for TLS cannot be used
    /// @throws std::system_error  after `connect_timeout`, or if the login fails
    explicit coordinator(const coordinator_settings& chosen);

    /// Calls `close`, waits until all supervised functions have returned, and then waits up to one
    /// second for the server to end the session. In a supervised function or a callback, as after
    /// `std::exit`, it does not wait.
    ~coordinator(); // NOLINT(bugprone-exception-escape): only without any memory

    coordinator(const coordinator&) = delete;
    coordinator& operator=(const coordinator&) = delete;

    /// Asks all supervised functions to stop, and ends all candidates, registrations, watches and
    /// caches. The session is closed when the last function has returned. This call does not wait.
    void close();

    /// Takes part in an election, and calls `lead` on this thread whenever this program leads. It
    /// requests the stop a grace period before another candidate could lead. When `lead` has
    /// returned, it resigns and enters the election again.
    ///
    /// It returns after `close` or `options.stop`. If `lead` throws, it resigns and rethrows.
    void run_as_leader(
        const std::string& path, const function& lead, const ownership_options& options = {}
    );

    /// Waits for a lock, calls `work` once on this thread, and releases the lock when `work` has
    /// returned. It requests the stop like `run_as_leader`, but never takes a lost lock again.
    [[nodiscard]] lock_outcome run_with_lock(
        const std::string& path, const function& work, const ownership_options& options = {}
    );

    /// Enters an election that is compatible with Curator's LeaderLatch. Its candidates must not
    /// share a path with those of `run_as_leader`.
    latch start_latch(const std::string& path, const std::string& identifier = {});

    /// Calls `changed` with the current leader of an election or owner of a lock, and again after
    /// each change. The argument is empty while there is none.
    subscription watch_leader(
        const std::string& path,
        std::function<void(const std::optional<recipes::contender>&)> changed
    );

    /// Registers an instance at `base_path/name/id`, and again whenever its node is gone. It waits
    /// for the first registration, and so for the expiry of another client's with the same id.
    /// An earlier registration of this coordinator with that id is replaced.
    subscription
    register_service(const std::string& base_path, const recipes::service_instance& instance);

    /// Calls `changed` with the current instances of a service, and again after each change.
    subscription watch_service(
        const std::string& base_path,
        const std::string& service,
        std::function<void(const std::vector<recipes::service_instance>&)> changed
    );

    /// Reads a subtree and keeps the copy up to date. It waits for the first copy, and calls
    /// `changed` for later changes.
    cache start_cache(
        const std::string& root,
        cache_callback changed = {},
        const recipes::tree_cache_limits& limits = {}
    );

    /// @name Operations
    /// These do the same as the operations of `client::session`. Reads continue on a new session.
    /// Writes are never repeated, and ephemeral nodes that they create are not restored.
    /// @{
    client::created_node create(
        const std::string& path, client::data_view data, const client::create_options& options = {}
    );
    void remove(const std::string& path, client::data_version version = client::any_version);
    std::optional<client::node_stat> exists(const std::string& path);
    client::node_data get(const std::string& path);
    client::node_stat
    set(const std::string& path,
        client::data_view data,
        client::data_version version = client::any_version);
    client::node_children get_children(const std::string& path);
    void sync(const std::string& path);
    std::vector<client::transaction_result> commit(const client::transaction& steps);
    /// @}

    /// Executes `steps` only if this program still owns the lock or the leadership with this
    /// fencing token, in one transaction. Otherwise it throws `recipes::error::not_owner`.
    std::vector<client::transaction_result>
    commit(const client::transaction& steps, std::int64_t fencing_token);

    /// Deletes a node and all its descendants, like `recipes::async_remove_subtree`.
    void remove_subtree(const std::string& path);

private:
    struct state;
    std::shared_ptr<state> state_;
};

} // namespace conclave
