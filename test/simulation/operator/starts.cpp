#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "test/simulation/operator/machines.hpp"
#include "test/simulation/operator/trials.hpp"

#include <fmt/format.h>

#include <set>
#include <stdexcept>

namespace conclave::operating {

namespace {

constexpr std::uint32_t machine_count = 5;

core::settings strict_settings() {
    core::settings made;
    made.needs_all_members = true;
    made.bootstrap_wait = std::chrono::milliseconds{500}; // so that the operator's pauses exceed it
    return made;
}

class careless_operator {
public:
    explicit careless_operator(std::uint64_t seed) : random_(seed) {}

    void run() {
        constexpr int round_count = 8;
        for (int round = 0; round < round_count; ++round) {
            stop_some();
            start_some();
        }
        check_first_start();
    }

private:
    std::uint32_t any_id() { return 1 + static_cast<std::uint32_t>(random_.below(machine_count)); }

    void stop_some() {
        const double share = random_.fraction() * 1.5;
        for (auto& [id, each] : machines_.all()) {
            if (random_.chance(share)) {
                random_.chance(0.6) ? replace_disk(id) : machines_.kill(id);
            }
        }
    }

    void start_some() {
        const std::uint32_t usual_count = any_id();
        const bool has_old_first_file = random_.chance(0.3); // from the time with one server
        const bool is_at_once = random_.chance(0.5);
        for (std::uint32_t tried = 0; tried < 3 * machine_count; ++tried) {
            const std::uint32_t id = any_id();
            const std::uint32_t drawn_count = random_.chance(0.9) ? usual_count : any_id();
            const std::uint32_t count = id == 1 && has_old_first_file ? 1 : drawn_count;
            machine& at = machines_.all().at(id);
            if (at.running || id > count) {
                continue;
            }
            const bool may_stand_alone = count == 1 && (at.listed_count == 0 || !at.has_entries());
            at.listed_count = may_stand_alone && random_.chance(0.5) ? 0 : count;
            machines_.start(id);
            wait(random_.below(is_at_once ? 3 : 100));
        }
        wait(random_.below(200));
    }

    void replace_disk(std::uint32_t id) {
        machines_.replace_disk(id);
        filled_.erase(id);
        holders_.erase(id);
    }

    void wait(std::uint64_t step_count) {
        for (std::uint64_t step = 0; step < step_count; ++step) {
            machines_.step();
            for (auto& [id, each] : machines_.all()) {
                each.is_cut_off = random_.chance(each.is_cut_off ? 0.98 : 0.005);
                if (each.running) {
                    check_founder(id, each);
                    write_and_check(id, *each.running);
                }
            }
        }
    }

    /// O1: no empty server begins an ensemble while a server in its file has acknowledged writes.
    void check_founder(std::uint32_t id, const machine& at) {
        if (!at.has_entries()) {
            filled_.erase(id);
            return;
        }
        if (!filled_.insert(id).second ||
            at.running->server().current_ensemble_status().leader != server_id{id}) {
            return;
        }
        for (auto& [other, each] : machines_.all()) {
            if (other <= at.listed_count && holders_.contains(other)) {
                throw std::runtime_error{
                    fmt::format("O1: server {} begins empty, and server {} has data", id, other)};
            }
            // No rule can protect data on a machine that the file omits; the operator gives them
            // up.
            if (other != id && other > at.listed_count && each.has_entries()) {
                replace_disk(other);
            }
        }
    }

    /// O2: all disks with acknowledged writes belong to one ensemble.
    void write_and_check(std::uint32_t id, test::replica_driver& at) {
        if (at.server().etcd().keys().key_count() != 0) {
            holders_[id] = at.server().cluster().value();
            for (const auto& [other, cluster] : holders_) {
                if (cluster != holders_.at(id)) {
                    throw std::runtime_error{
                        fmt::format("O2: servers {} and {} wrote in two ensembles", id, other)};
                }
            }
        }
        if (at.server().is_serving() && random_.chance(0.05)) {
            kv::put_request put;
            put.key = "key";
            at.begin(kv::method::put, put);
        }
    }

    /// O3: empty servers with the same file begin an ensemble.
    void check_first_start() {
        const std::uint32_t count = any_id();
        for (auto& [id, each] : machines_.all()) {
            replace_disk(id);
            each.listed_count = count;
            if (id <= count) {
                machines_.start(id);
            }
        }
        constexpr int step_count_max = 3000;
        for (int step = 0; holders_.size() < count; ++step) {
            if (step == step_count_max) {
                throw std::runtime_error{fmt::format("O3: {} empty servers do not begin", count)};
            }
            wait(1);
        }
    }

    ensemble::random_source random_;
    machines machines_{machine_count, strict_settings(), random_.split()};
    std::set<std::uint32_t> filled_;              ///< machines with entries at the last look
    std::map<std::uint32_t, cluster_id> holders_; ///< machines that have applied a write
};

} // namespace

void try_starts(std::uint64_t seed) {
    careless_operator{seed}.run();
}

} // namespace conclave::operating
