#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "test/simulation/operator/machines.hpp"
#include "test/simulation/operator/trials.hpp"

#include <fmt/format.h>

#include <set>
#include <stdexcept>

namespace conclave::operating {

namespace {

constexpr std::uint32_t member_count = 3;
constexpr std::size_t quota_size = 20'000;

core::settings settings_with_quota() {
    core::settings made;
    made.keys.quota = quota_size;
    made.election_timeout = std::chrono::minutes{1}; // without a leader, alarms may be stale
    return made;
}

/// O4: each call sees the alarms that the calls before it have left, whichever members answer.
class alarm_trial {
public:
    explicit alarm_trial(std::uint64_t seed) : random_(seed) {}

    void run() {
        for (const auto& [id, each] : machines_.all()) {
            machines_.start(id);
        }
        for (const auto& each : machines_.all()) {
            await([&] { return each.second.running->server().is_serving(); });
        }
        put(1);
        constexpr int call_count = 60;
        for (int index = 0; index < call_count; ++index) {
            const std::uint64_t choice = random_.below(8);
            if (choice == 0) {
                raise(random_.below(2));
            } else if (choice <= 3) {
                disarm(random_.below(2));
            } else if (choice <= 6) {
                put(choice == 4 ? quota_size : 1);
            } else {
                expect("alarms listed", ask({}), raised_.size() + (has_quota_alarm_ ? 1 : 0));
            }
        }
    }

private:
    void raise(std::uint64_t member) {
        raised_.insert(member);
        expect(
            "alarms raised", ask({kv::alarm_action::activate, member, kv::alarm_type::no_space}), 1
        );
    }

    /// Any id that has no alarm of its own stands for the alarm of the quota.
    void disarm(std::uint64_t member) {
        const bool ends_one = raised_.erase(member) != 0 || std::exchange(has_quota_alarm_, false);
        const std::size_t count =
            ask({kv::alarm_action::deactivate, member, kv::alarm_type::no_space});
        expect("alarms ended", count, ends_one ? 1 : 0);
    }

    void put(std::size_t size) {
        const bytes value(size, 'v');
        kv::put_request asked;
        asked.key = "key";
        asked.value = value;
        has_quota_alarm_ = has_quota_alarm_ || size >= quota_size;
        const bool is_refused = call(kv::method::put, asked).end != kv::error::none;
        expect("puts refused", is_refused ? 1 : 0, has_quota_alarm_ || !raised_.empty() ? 1 : 0);
    }

    /// @return the number of alarms in the answer
    std::size_t ask(const kv::alarm_request& what) {
        return call(kv::method::alarm, what).take<kv::alarm_response>()->alarms.size();
    }

    template <class Request>
    test::call_log& call(kv::method what, const Request& request) {
        const auto id = 1 + static_cast<std::uint32_t>(random_.below(member_count));
        test::replica_driver& at = *machines_.all().at(id).running;
        test::call_log& answered = at.log_of(at.begin(what, request));
        await([&] { return answered.end.has_value(); });
        return answered;
    }

    void await(function_ref<bool()> holds) {
        constexpr int step_count_max = 20'000;
        for (int step = 0; !holds(); ++step) {
            if (step == step_count_max) {
                throw std::runtime_error{"O4: a member does not answer"};
            }
            machines_.step();
        }
    }

    static void expect(std::string_view what, std::size_t found, std::size_t expected) {
        if (found != expected) {
            throw std::runtime_error{fmt::format("O4: {} {}, not {}", found, what, expected)};
        }
    }

    ensemble::random_source random_;
    machines machines_{member_count, settings_with_quota(), random_.split()};
    std::set<std::uint64_t> raised_;
    bool has_quota_alarm_ = false;
};

} // namespace

void try_alarms(std::uint64_t seed) {
    alarm_trial{seed}.run();
}

} // namespace conclave::operating
