#include "server/ports/admin/commands/word_listing.hpp"

#include "server/ports/admin/commands/connection_text.hpp"
#include "server/ports/admin/facts/server_text.hpp"
#include "server/ports/admin/facts/watch_text.hpp"
#include "server/ports/admin/view/listings.hpp"

#include <algorithm>

namespace conclave::admin {

namespace {

/// So many rows take about a millisecond.
constexpr std::size_t short_count_max = 1000;

/// `cons` and `stat`.
class connection_words final : public word_listing {
public:
    explicit connection_words(bool is_cons) : is_cons_(is_cons) {}

    bool step(server_view& view, replica::instant now) override {
        constexpr std::size_t count_at_once = 256;
        const zookeeper::service& served = view.zookeeper();
        if (next_ == 0) {
            ids_ = served.connection_ids();
        }
        for (const std::size_t end = std::min(ids_.size(), next_ + count_at_once); next_ < end;
             ++next_) {
            if (const zookeeper::connection* const each = served.find_connection(ids_[next_])) {
                lines_ += connection_line(*each, view.facts_of(*each).is_read, is_cons_);
            }
        }
        if (next_ < ids_.size()) {
            return false;
        }
        lines_ = is_cons_ ? std::move(lines_) + "\n" : stat_text(view.server_now(now), lines_);
        return true;
    }

    [[nodiscard]] bool is_long() const override { return false; }

    bytes text() override { return std::move(lines_); }

private:
    bool is_cons_;
    std::vector<zookeeper::connection_id> ids_;
    std::size_t next_ = 0;
    bytes lines_;
};

/// `wchs`, `wchc` and `wchp`.
class watch_words final : public word_listing {
public:
    using writer = bytes (*)(const std::vector<watched_path>&);

    explicit watch_words(writer write)
        : write_(write)
        , listed_(write == wchs_text ? watch_listing::for_counting() : watch_listing{}) {}

    bool step(server_view& view, replica::instant now) override { return listed_.step(view, now); }

    [[nodiscard]] bool is_long() const override { return listed_.found.size() > short_count_max; }

    bytes text() override {
        auto& found = listed_.found;
        std::ranges::sort(found);
        found.erase(std::unique(found.begin(), found.end()), found.end());
        std::vector<watched_path> watches;
        watches.reserve(found.size());
        for (const auto& [path, session] : found) {
            watches.push_back({path, session});
        }
        return write_(watches);
    }

private:
    writer write_;
    watch_listing listed_;
};

class dump_word final : public word_listing {
public:
    bool step(server_view& view, replica::instant now) override {
        has_sessions_ = has_sessions_ || sessions_.step(view, now);
        if (!has_sessions_ || !ephemerals_.step(view, now)) {
            return false;
        }
        view.zookeeper().for_each_connection([&](const zookeeper::connection& each) {
            connections_.push_back({view.expiry_wall_ms(each, now), each.peer, each.session});
        });
        now_ = now;
        is_following_ = view.server().is_following();
        return true;
    }

    [[nodiscard]] bool is_long() const override {
        return sessions_.found.size() + ephemerals_.found.size() + connections_.size() >
               short_count_max;
    }

    bytes text() override {
        std::map<session_id, std::chrono::milliseconds> timeouts;
        std::map<replica::time_point, std::set<session_id>> by_deadline;
        for (const session_facts& each : sessions_.found) {
            if (timeouts.emplace(each.id, each.timeout).second) {
                by_deadline[each.deadline].insert(each.id);
            }
        }
        std::map<session_id, std::set<bytes>> ephemerals;
        for (auto& [owner, path] : ephemerals_.found) {
            ephemerals[owner].insert(std::move(path));
        }
        dump_facts facts{now_, by_deadline, ephemerals, connections_};
        if (is_following_) {
            facts.followed_sessions = std::move(timeouts);
        }
        return dump_text(facts);
    }

private:
    session_listing sessions_;
    bool has_sessions_ = false;
    ephemeral_listing ephemerals_;
    std::vector<connection_expiry> connections_;
    replica::instant now_;
    bool is_following_ = false;
};

} // namespace

std::unique_ptr<word_listing> begin_listing(bytes_view word) {
    if (word == "cons" || word == "stat") {
        return std::make_unique<connection_words>(word == "cons");
    }
    if (word == "dump") {
        return std::make_unique<dump_word>();
    }
    const watch_words::writer write = word == "wchs"   ? wchs_text
                                      : word == "wchc" ? wchc_text
                                      : word == "wchp" ? wchp_text
                                                       : nullptr;
    return write != nullptr ? std::make_unique<watch_words>(write) : nullptr;
}

} // namespace conclave::admin
