/// The actions watch and history.
#include "client/shell/keys/actions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <limits>

namespace conclave::shell::keys {

namespace {

void print_change(shell& in, const record& change) {
    const bool is_deletion = change.version == 0;
    const std::string_view event = is_deletion           ? "deleted"
                                   : change.version == 1 ? "created"
                                                         : "changed";
    json written = record_json(change);
    written["event"] = event;
    const style& colours = in.output().on().colours;
    print_result(
        in,
        written,
        fmt::format(
            "{}  {}  {}{}{}",
            colours.paint(event, is_deletion ? emphasis::bad : emphasis::good),
            shown(change.key),
            colours.paint(fmt::format("revision {}", change.mod_revision), emphasis::faint),
            change.value.empty() ? "" : "  ",
            shown(change.value)
        )
    );
}

/// `from`: the first revision; 0: the next one.
std::string watch_request(const action_request& asked, std::int64_t from) {
    json request = range_of(asked.key, asked.is_prefix);
    request["start_revision"] = from;
    request["progress_notify"] = true;
    return json{{"create_request", std::move(request)}}.dump();
}

// ---- watch ----

struct watch_position {
    std::int64_t next_revision = 0;
    std::int64_t left = 0; ///< changes to show
};

/// Prints changes until there were enough, or the stream fails.
outcome<> print_stream(shell& in, gateway& server, gateway::stream& from, watch_position& at) {
    while (at.left > 0 && in.output().is_sound()) {
        const auto response = server.next(from, clock::now() + std::chrono::hours{1});
        if (!response) {
            return unexpected{response.error()};
        }
        if (member_of(*response, "canceled") == true) {
            return failed_because(fmt::format(
                "the changes from revision {} on are compacted: read the keys again, or use --rev "
                "{}",
                at.next_revision,
                number_of(*response, "compact_revision")
            ));
        }
        const json& events = member_of(*response, "events");
        if (events.empty()) { // a report of progress
            at.next_revision = std::max(at.next_revision, revision_of(*response) + 1);
        }
        for (auto each = events.begin(); each != events.end() && at.left > 0; ++each, --at.left) {
            const record change = record_of(member_of(*each, "kv"));
            print_change(in, change);
            at.next_revision = change.mod_revision + 1;
        }
        in.output().flush();
    }
    return {};
}

// ---- history ----

/// Gathers the newest changes of one key, oldest first.
class key_history {
public:
    key_history(gateway& server, const action_request& asked, std::size_t count_max)
        : server_(server), asked_(asked), count_max_(count_max) {}

    /// Each version leads to the one before it. That ends at the creation of the key: a deletion is
    /// only found by a watch, for which the server reads the history of all keys.
    outcome<> read() {
        auto added = add_version(0);
        while (added && *added && changes_.size() < count_max_ && changes_.front().version > 1) {
            added = add_version(changes_.front().mod_revision - 1);
        }
        if (!added) {
            is_compacted_ = added.error().text.find("compacted") != std::string::npos;
            return is_compacted_ ? outcome<>{} : outcome<>{unexpected{added.error()}};
        }
        return changes_.size() == count_max_ ? outcome<>{} : add_earlier_generations();
    }

    [[nodiscard]] const std::deque<record>& changes() const { return changes_; }

    [[nodiscard]] bool is_compacted() const { return is_compacted_; }

private:
    /// @return false if the key did not exist at that revision
    outcome<bool> add_version(std::int64_t revision) {
        json request = range_of(asked_.key, false);
        request["revision"] = revision;
        const auto response = server_.call("kv/range", request);
        if (!response) {
            return unexpected{response.error()};
        }
        const std::optional<record> found = first_record(*response);
        if (found && (changes_.empty() || found->mod_revision < changes_.front().mod_revision)) {
            changes_.push_front(*found);
        }
        return found.has_value();
    }

    outcome<> add_earlier_generations() {
        std::int64_t compacted = 0;
        auto obstacle = replay(1);
        while (obstacle && *obstacle > compacted) {
            compacted = *obstacle;
            obstacle = replay(compacted);
        }
        if (!obstacle) {
            return unexpected{obstacle.error()};
        }
        is_compacted_ = compacted != 0 && changes_.size() < count_max_;
        const auto oldest = is_compacted_ ? add_version(compacted) : outcome<bool>{false};
        return oldest ? outcome<>{} : outcome<>{unexpected{oldest.error()}};
    }

    /// Adds the changes from a revision on that come before the known ones.
    /// @return 0, or the revision of the compaction that prevents it
    outcome<std::int64_t> replay(std::int64_t from) {
        constexpr std::int64_t progress_id = -1; // this response follows all changes so far
        auto opened =
            server_.open("watch", watch_request(asked_, from) + R"({"progress_request":{}})");
        if (!opened) {
            return unexpected{opened.error()};
        }
        std::deque<record> earlier;
        for (bool is_complete = false; !is_complete;) {
            const auto response = server_.next(*opened, clock::now() + std::chrono::hours{1});
            if (!response) {
                return unexpected{response.error()};
            }
            if (member_of(*response, "canceled") == true) {
                return number_of(*response, "compact_revision");
            }
            is_complete = number_of(*response, "watch_id") == progress_id;
            for (const json& each : member_of(*response, "events")) {
                record change = record_of(member_of(each, "kv"));
                if (changes_.empty() || change.mod_revision < changes_.front().mod_revision) {
                    earlier.push_back(std::move(change));
                }
                if (earlier.size() + changes_.size() > count_max_) {
                    earlier.pop_front();
                }
            }
        }
        changes_.insert(changes_.begin(), earlier.begin(), earlier.end());
        return std::int64_t{0};
    }

    gateway& server_;
    const action_request& asked_;
    std::size_t count_max_;
    std::deque<record> changes_;
    bool is_compacted_ = false;
};

} // namespace

outcome<> watch(shell& in, gateway& server, const action_request& asked) {
    watch_position at{
        asked.revision, asked.limit != 0 ? asked.limit : std::numeric_limits<std::int64_t>::max()};
    for (;;) {
        auto opened = server.open("watch", watch_request(asked, at.next_revision));
        if (!opened) {
            return unexpected{opened.error()};
        }
        if (at.next_revision == 0) {
            at.next_revision = revision_of(opened->first) + 1;
        }
        if (in.output().is_terminal()) {
            in.output().remark(fmt::format(
                "watching {} from revision {}; Ctrl-C ends that", shown(asked.key), at.next_revision
            ));
        }
        auto ended = print_stream(in, server, *opened, at);
        if (ended || ended.error().code == exit_code::interrupted) {
            return {};
        }
        if (ended.error().code != exit_code::not_connected) {
            return ended;
        }
    }
}

outcome<> history(shell& in, gateway& server, const action_request& asked) {
    constexpr std::size_t usual_count = 20;
    key_history found{
        server, asked, asked.limit != 0 ? static_cast<std::size_t>(asked.limit) : usual_count};
    if (auto read = found.read(); !read) {
        return read;
    }
    if (found.changes().empty()) {
        return failed_as(
            exit_code::no_node,
            fmt::format(
                "{}: there is no such key, and no history of one{}",
                shown(asked.key),
                found.is_compacted() ? " since the last compaction" : ""
            )
        );
    }
    if (in.output().is_terminal() &&
        (found.is_compacted() || found.changes().front().version != 1)) {
        in.output().remark(
            found.is_compacted() ? "earlier revisions are compacted"
                                 : "--limit shows earlier changes"
        );
    }
    for (const record& each : found.changes()) {
        print_change(in, each);
    }
    return {};
}

} // namespace conclave::shell::keys
