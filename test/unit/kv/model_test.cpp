/// Random orders and reads against a model, with checkpoints, restarts and compactions at any time.
#include "test/unit/kv/key_model.hpp"
#include "test/unit/kv/key_store.hpp"

#include <catch2/catch.hpp>

#include <deque>
#include <random>

namespace conclave::kv {

using test::describe;

namespace {

struct logged_order {
    zxid at;
    method what{};
    bytes request;
};

/// Draws requests whose keys, revisions and leases meet often.
class request_source {
public:
    explicit request_source(unsigned seed) : random_(seed) {}

    unsigned below(unsigned end) { return static_cast<unsigned>(random_() % end); }

    bool one_in(unsigned count) { return below(count) == 0; }

    bytes_view key() {
        static const bytes long_start(key_table::long_key_size, 'k');
        static const std::vector<bytes> names{
            "a",
            "ab",
            "b",
            "c",
            "d",
            "e",
            "f",
            "g",
            long_start,
            long_start + "1",
            long_start + "2",
            long_start + "21"};
        return names[below(static_cast<unsigned>(names.size()))];
    }

    bytes_view range_end() {
        constexpr bytes_view zero_byte{"\0", 1};
        return one_in(2) ? bytes_view{} : one_in(4) ? zero_byte : key();
    }

    std::int64_t lease() { return one_in(3) ? below(4) : 0; }

    std::int64_t revision(std::int64_t newest) {
        return one_in(2) ? 0
                         : newest + 1 -
                               below(static_cast<unsigned>(std::min<std::int64_t>(newest + 2, 40)));
    }

    put_request put() {
        static const std::vector<bytes> values{"", "1", "2", "three", bytes(300, 'v')};
        return {key(), values[below(5)], lease(), one_in(3), one_in(8), one_in(8)};
    }

    delete_range_request deletion() { return {key(), range_end(), one_in(2)}; }

    range_request range(std::int64_t newest) {
        range_request made;
        made.key = one_in(5) ? bytes_view{"\0", 1} : key();
        made.range_end = range_end();
        made.limit = one_in(2) ? below(6) : 0;
        made.revision = revision(newest);
        made.sort_order = static_cast<sort_order>(one_in(2) ? below(3) : 0);
        made.sort_target = static_cast<sort_target>(one_in(2) ? below(5) : 0);
        made.keys_only = one_in(4);
        made.count_only = one_in(6);
        made.min_mod_revision = one_in(8) ? revision(newest) : 0;
        made.max_create_revision = one_in(8) ? revision(newest) : 0;
        return made;
    }

    compare comparison(std::int64_t newest) {
        compare made;
        made.result = static_cast<compare_result>(below(4));
        made.target = static_cast<compare_target>(below(5));
        made.key = key();
        made.version = below(4);
        made.create_revision = made.mod_revision = revision(newest);
        made.value = one_in(2) ? "1" : "2";
        made.lease = below(3);
        made.range_end = one_in(3) ? range_end() : bytes_view{};
        return made;
    }

    txn_request txn(std::int64_t newest, unsigned depth = 0) {
        txn_request made;
        for (unsigned count = below(3); count > 0; --count) {
            made.compare.push_back(comparison(newest));
        }
        for (std::vector<request_op>* branch : {&made.success, &made.failure}) {
            for (unsigned count = below(5); count > 0; --count) {
                branch->push_back(operation(newest, depth));
            }
        }
        return made;
    }

private:
    request_op operation(std::int64_t newest, unsigned depth) {
        switch (below(depth < 3 ? 5 : 4)) {
        case 0:
        case 1:
            return {put()};
        case 2:
            return {deletion()};
        case 3:
            return {range(newest)};
        default:
            return {txn(newest, depth + 1)};
        }
    }

    std::mt19937 random_;
};

class trial {
public:
    explicit trial(unsigned seed) : draw_(seed) {}

    /// Any row may be on disk whenever it is asked for.
    void make_cold() {
        store_.tables().is_on_disk = [this](rows::table /*in*/, bytes_view /*key*/) {
            return draw_.one_in(3);
        };
    }

    void run(int length) {
        checkpoint(); // of the first order, which the log has not
        for (int index = 0; index < length; ++index) {
            act();
            REQUIRE(store_->revision() == model_.revision());
            REQUIRE(store_->compacted() == std::max<std::int64_t>(model_.compacted(), 0));
        }
        finish_all();
        check_history();
        check_rows();
    }

private:
    std::size_t draw_steps() { return draw_.one_in(3) ? test::any_steps : draw_.below(6); }

    void act() {
        switch (draw_.below(12)) {
        case 0:
            return check_history();
        case 1:
            return check_rows();
        case 2:
            return checkpoint();
        case 3:
            return draw_.one_in(4) ? restart() : continue_orders();
        case 4: {
            std::size_t steps = draw_steps();
            store_->sweep(steps);
            return;
        }
        case 5:
        case 6:
            return continue_orders();
        case 7:
        case 8:
            return check_range();
        default:
            return order();
        }
    }

    // ---- orders ----

    void order() {
        const std::int64_t newest = model_.revision();
        logged_order next{store_.next_zxid(), method::put, {}};
        const unsigned dice = draw_.below(20);
        if (dice < 8) {
            next.request = encode(draw_.put());
        } else if (dice < 11) {
            next = {next.at, method::delete_range, encode(draw_.deletion())};
        } else if (dice < 16) {
            next = {next.at, method::txn, encode(draw_.txn(newest))};
        } else if (dice < 18) {
            next = {
                next.at, method::lease_grant, encode(lease_grant_request{9, 1 + draw_.below(3)})};
        } else if (dice < 19) {
            next = {next.at, method::lease_revoke, encode(lease_request{1 + draw_.below(3)})};
        } else {
            const std::int64_t revision = newest + 1 - draw_.below(8);
            next = {next.at, method::compact, encode(compaction_request{revision})};
        }
        log_.push_back(next);
        waiting_.push_back(next);
        apply(next, true);
    }

    void apply(const logged_order& next, bool wants_answer) {
        std::size_t steps = draw_steps();
        bytes request = next.request;
        const rows::disk_turn_scope may_pause{store_->turn(), {.own_read_count = 0}};
        const auto result =
            store_->apply(next.at, {1, next.what, {}, request}, wants_answer, steps);
        request.assign(request.size(), 'x');
        if (result) {
            on_finished(next.at, *result, wants_answer);
        }
    }

    void continue_orders() {
        std::size_t steps = draw_steps();
        const rows::disk_turn_scope may_pause{store_->turn(), {.own_read_count = draw_steps() % 3}};
        if (const auto finished = store_->work(steps)) {
            on_finished(finished->at, finished->result, finished->at > answered_from_);
        }
    }

    void finish_all() {
        while (store_->has_unfinished()) {
            continue_orders();
        }
        REQUIRE(waiting_.empty());
    }

    /// The model carries out each order once, when the state has finished it for the first time.
    void on_finished(zxid at, const outcome& result, bool has_answer) {
        if (waiting_.empty() || at < waiting_.front().at) {
            return;
        }
        REQUIRE(waiting_.front().at == at);
        const logged_order done = std::move(waiting_.front());
        waiting_.pop_front();
        const std::string expected = model_.apply(done.what, done.request);
        if (has_answer) {
            REQUIRE(describe(done.what, result) == expected);
        }
    }

    // ---- checkpoints ----

    void checkpoint() {
        store_.checkpoint();
        log_.clear();
    }

    /// Loses everything after the last checkpoint, and applies it again from the log.
    void restart() {
        store_.restart();
        answered_from_ = log_.empty() ? store_.next_zxid() : log_.back().at;
        for (const logged_order& each : log_) {
            apply(each, false);
        }
        while (store_->revision() != model_.revision() ||
               std::max<std::int64_t>(model_.compacted(), 0) != store_->compacted()) {
            REQUIRE(store_->has_unfinished());
            continue_orders();
        }
    }

    // ---- reads ----

    void check_range() {
        const range_request what = draw_.range(model_.revision());
        const std::string expected = model_.read(what);
        bytes request = encode(what);
        reading read{*store_, method::range, request, {}};
        read.own_request();
        request.assign(request.size(), 'x');
        for (bool is_finished = false; !is_finished;) {
            std::size_t steps = 1 + draw_.below(5);
            if (const rows::disk_turn_scope may_pause{store_->turn(), {.own_read_count = 0}};
                read.work(steps)) {
                is_finished = true;
            }
            std::size_t sweep_steps = draw_.below(5);
            store_->sweep(sweep_steps);
            if (draw_.one_in(4)) {
                order();
            }
        }
        std::string found = describe(read.failed());
        if (read.failed() == error::none) {
            const bytes answer = read.take_answer();
            auto response = *decode<range_response>(answer);
            response.header.reset();
            found = describe(response);
        }
        REQUIRE(found == expected);
    }

    /// Compares all changes that are not compacted, and the keys before them.
    /// Only a deletion without a link needs the slow search, see `link_balance::finish`.
    void check_rows() {
        std::map<std::pair<std::int64_t, bytes>, int> later_counts; // after a deletion
        bool may_search = false;
        for (const auto& each : model_.events()) {
            const auto place = std::pair{each.at.revision, each.key};
            if (const auto found = later_counts.find(place); found != later_counts.end()) {
                may_search |= ++found->second > 1 && each.at.revision <= model_.compacted();
            } else if (each.is_deletion) {
                later_counts[place] = 0;
            }
        }
        const bool has_searched = store_->check_rows([] {}).has_searched;
        REQUIRE((may_search || !has_searched));
    }

    void check_history() {
        const std::int64_t first = std::max<std::int64_t>(model_.compacted(), 0) + 1;
        auto expected = model_.events().begin();
        while (expected != model_.events().end() && expected->at.revision < first) {
            ++expected;
        }
        store_->for_each_change({first, 0}, [&](const change& each) {
            REQUIRE(expected != model_.events().end());
            REQUIRE(each.at == expected->at);
            REQUIRE(each.now.key == expected->key);
            REQUIRE((each.type == event_type::deletion) == expected->is_deletion);
            const bool is_creation = each.now.create_revision == each.at.revision;
            const auto before =
                is_creation ? std::nullopt : model_.find(expected->key, each.at.revision - 1);
            REQUIRE(store_->before(each) == before);
            ++expected;
            return true;
        });
        REQUIRE(expected == model_.events().end());
    }

    request_source draw_;
    test::key_store store_;
    test::key_model model_;
    std::vector<logged_order> log_;    ///< since the last checkpoint
    std::deque<logged_order> waiting_; ///< given to the state, and not finished yet
    zxid answered_from_;               ///< orders up to here have lost their client by a restart
};

} // namespace

TEST_CASE("kv model: random use gives what the model gives", "[kv][model]") {
    for (unsigned seed = 1; seed <= 60; ++seed) {
        INFO("seed " << seed);
        trial{seed}.run(500);
    }
}

TEST_CASE("kv model: pauses for the disk change no result", "[kv][model]") {
    for (unsigned seed = 1; seed <= 40; ++seed) {
        INFO("seed " << seed);
        trial cold{seed};
        cold.make_cold();
        cold.run(500);
    }
}

} // namespace conclave::kv
