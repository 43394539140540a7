/// Builds the state of etcd clients from the data of another store.
#pragma once

#include "server/core/etcd/kv/messages/caller.hpp"
#include "server/core/etcd/kv/state/state.hpp"
#include "server/tools/from_etcd/refusal.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace conclave::migration {

/// The time to live of each lease in seconds, by its id.
using lease_times = std::map<std::int64_t, std::int64_t>;

/// Changes keep the revisions that they had in the source. Changes that contradict each other are
/// thrown as `damage`, so that the result is a state that a server could have reached by itself.
class key_copy {
public:
    /// Continues with the state in `rows`, which must outlive this.
    /// @param after_change  called between changes, when the rows may be written to disk
    key_copy(rows::write_buffer& rows, std::function<void()> after_change);

    /// Adds the next change. Before it, changes may be missing up to the revision `compacted`.
    void add(kv::event_type type, const kv::key_value& changed, std::int64_t compacted = 0);

    /// Removes the history before that revision, and advances to it if the copy is older.
    void compact(std::int64_t revision);

    /// Grants all leases. To be called once, after the keys that are attached to them.
    void add_leases(const lease_times& all);

    /// Advances to that revision of users and roles if the copy is older.
    void raise_access_revision(std::uint64_t revision);

    /// Carries out a write as a server does.
    [[nodiscard]] kv::error
    try_apply(kv::method what, bytes_view request, bytes_view user = kv::server_caller);

    /// The same for a write that must succeed. `subject` names it in the error.
    void apply(kv::method what, bytes_view request, std::string_view subject);

    /// Adds a note if a client could not put some of the values again with the default limit.
    void note_large_values();

    /// Adds a sentence for the report.
    void note(std::string sentence) { notes_.push_back(std::move(sentence)); }

    [[nodiscard]] const std::vector<std::string>& notes() const { return notes_; }

    [[nodiscard]] kv::state& state() { return state_; }

private:
    rows::write_buffer& rows_;
    kv::state state_;
    std::function<void()> after_change_;
    kv::change_place last_; ///< of `add`
    std::vector<std::string> notes_;
};

} // namespace conclave::migration
