#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "test/simulation/ensemble/members.hpp"
#include "test/simulation/operator/machines.hpp"
#include "test/simulation/operator/trials.hpp"

#include <fmt/format.h>

#include <set>
#include <stdexcept>

namespace conclave::operating {

namespace {

class declaring_operator {
public:
    explicit declaring_operator(std::uint64_t seed) : random_(seed) {}

    void run() {
        draw_list();
        converge();
        constexpr int round_count = 5;
        for (int round = 0; round < round_count; ++round) {
            do { // the operator may change the list again before it is in force
                draw_list();
                disturb(random_.below(200));
            } while (random_.chance(0.4));
            converge();
        }
        add_stray_server();
    }

private:
    static constexpr std::uint32_t real_count = 5;
    static constexpr server_id phantom{real_count + 1}; ///< a mistyped line: it never runs

    static core::settings declared_settings() {
        core::settings made;
        made.has_declared_members = true;
        made.needs_all_members = true;
        return made;
    }

    void draw_list() {
        do {
            list_.members.clear();
            for (std::uint32_t id = 1; id <= real_count; ++id) {
                if (random_.chance(0.55)) {
                    list_.members.push_back(ensemble::member_of(id, random_.chance(0.8)));
                }
            }
        } while (list_.voter_count() == 0);
    }

    void disturb(std::uint64_t step_count) {
        zab::membership written = list_;
        if (random_.chance(0.3)) {
            written.members.push_back(ensemble::member_of(phantom.value, true));
        }
        for (std::uint64_t count = 0; count < step_count; ++count) {
            for (auto& [id, each] : machines_.all()) {
                each.is_cut_off = random_.chance(each.is_cut_off ? 0.97 : 0.003);
                if (random_.chance(0.05)) {
                    machines_.declare(id, written);
                } else if (each.running && random_.chance(0.003)) {
                    machines_.kill(id);
                } else if (!each.running && each.declared == written && random_.chance(0.05)) {
                    machines_.start(id);
                }
            }
            step();
        }
    }

    /// A spare machine bootstraps alone and is then added to the list. Random lists produce a
    /// second cluster too rarely to check O10.
    void add_stray_server() {
        const auto id = static_cast<std::uint32_t>(1 + random_.below(real_count));
        if (holders_.contains(id)) {
            return;
        }
        zab::membership alone;
        alone.members.push_back(ensemble::member_of(id, true));
        machines_.replace_disk(id);
        machines_.declare(id, alone);
        machines_.start(id);
        await("O3: a lone server does not bootstrap", [&] {
            return is_foreign(machines_.all().at(id));
        });
        list_.members.push_back(alone.members.front());
        std::ranges::sort(list_.members, {}, &zab::member::id);
        converge();
    }

    /// O5: the members become the declared ones. O6: these alone serve all acknowledged writes.
    void converge() {
        for (auto& [id, each] : machines_.all()) {
            each.is_cut_off = false;
            machines_.declare(id, list_);
            if (!each.running) {
                machines_.start(id);
            }
        }
        await("O5: the members do not become the declared ones", [this] {
            retire_second_cluster();
            return is_settled();
        });
        holders_.clear();
        for (auto& [id, each] : machines_.all()) {
            if (list_.find(server_id{id}) != nullptr) {
                holders_.insert(id);
            } else {
                random_.chance(0.5) ? machines_.replace_disk(id) : machines_.kill(id);
            }
        }
        const std::size_t wanted = acknowledged_.size() + 2 * real_count;
        await("O6: the declared servers do not write", [&] {
            return acknowledged_.size() >= wanted;
        });
        for (const std::uint32_t id : holders_) {
            check_keys(*machines_.all().at(id).running);
        }
    }

    [[nodiscard]] bool is_foreign(const machine& at) const {
        return original_ && at.running->server().cluster().value_or(*original_) != *original_;
    }

    /// Empty servers that list only each other may bootstrap before they meet the data. The
    /// operator empties a server only once it is not ready, so O5 fails if a second cluster stays
    /// ready.
    void retire_second_cluster() {
        const auto is_unready = [&](const auto& each) {
            const core::server& server = each.second.running->server();
            return !is_foreign(each.second) || list_.find(server.self()) == nullptr ||
                   !server.is_serving() || server.current_ensemble_status().yields;
        };
        const auto is_of_second = [&](const auto& each) {
            return is_foreign(each.second);
        };
        if (std::ranges::none_of(machines_.all(), is_of_second) ||
            !std::ranges::all_of(machines_.all(), is_unready)) {
            return;
        }
        for (auto& [id, each] : machines_.all()) {
            if (is_foreign(each)) {
                machines_.replace_disk(id);
                machines_.start(id);
            }
        }
    }

    /// A leader of an earlier epoch may still hold a proposal, so all machines must agree.
    [[nodiscard]] bool is_settled() {
        return std::ranges::all_of(machines_.all(), [this](const auto& each) {
            const core::server& server = each.second.running->server();
            const replica::declared_status told = server.current_ensemble_status().declared;
            return !is_foreign(each.second) && server.is_serving() &&
                   told.awaits == replica::awaited::nothing && !server.members().is_joint &&
                   server.members().stable == server.members_in_force() &&
                   replica::lists_same_servers(server.members_in_force(), list_) &&
                   told.own_obstacle.empty() == (list_.find(server.self()) != nullptr);
        });
    }

    void check_keys(test::replica_driver& at) {
        std::set<bytes> missing = acknowledged_;
        kv::range_request all;
        all.key = "k";
        all.range_end = "l";
        test::call_log& answered = at.log_of(at.begin(kv::method::range, all));
        await("O6: a declared server does not read", [&] { return !answered.messages.empty(); });
        const auto found = answered.take<kv::range_response>();
        for (const auto& each : found->kvs) {
            missing.erase(bytes{each.key});
        }
        if (!missing.empty()) {
            throw std::runtime_error{fmt::format("O6: the key {} is lost", *missing.begin())};
        }
    }

    void await(const char* failure, function_ref<bool()> condition) {
        constexpr int step_count_max = 3000;
        for (int count = 0; !condition(); ++count) {
            if (count == step_count_max) {
                throw std::runtime_error{failure};
            }
            step();
        }
    }

    void step() {
        machines_.step();
        for (auto& [id, each] : machines_.all()) {
            if (!each.running) {
                continue;
            }
            const core::server& server = each.running->server();
            check_change(server.members());
            original_ = original_ ? original_ : server.cluster();
            if (original_ && server.cluster() == original_) {
                if (server.current_ensemble_status().yields) {
                    throw std::runtime_error{"O10: the original cluster yields to an empty one"};
                }
                write(each, puts_[id]);
            }
        }
    }

    /// O7: a change concerns one server. O8: a server that never ran does not become a member.
    static void check_change(const zab::membership_state& members) {
        if (!members.is_joint) {
            return;
        }
        const auto is_changed = [&](server_id id) {
            return members.stable.find(id) == nullptr || members.pending.find(id) == nullptr ||
                   members.stable.is_voter(id) != members.pending.is_voter(id);
        };
        if (std::ranges::count_if(members.servers(), is_changed) > 1) {
            throw std::runtime_error{"O7: one change concerns several servers"};
        }
        if (members.find(phantom) != nullptr) {
            throw std::runtime_error{"O8: a server that never ran becomes a member"};
        }
    }

    struct open_put {
        std::uint64_t start_count; ///< of its machine
        kv::call_id call;
        bytes key;
    };

    void write(const machine& at, std::optional<open_put>& open) {
        if (open && open->start_count == at.start_count) {
            const std::optional<kv::error> end = at.running->log_of(open->call).end;
            if (!end) {
                return;
            }
            if (end == kv::error::none) {
                acknowledged_.insert(open->key);
            }
        }
        open.reset();
        if (at.running->server().is_serving() && random_.chance(0.2)) {
            const bytes key = fmt::format("k{}", ++put_count_);
            kv::put_request put;
            put.key = key;
            open = {at.start_count, at.running->begin(kv::method::put, put), key};
        }
    }

    ensemble::random_source random_;
    machines machines_{real_count, declared_settings(), random_.split()};
    zab::membership list_;
    std::optional<cluster_id> original_; ///< the first one, to which clients write
    std::set<std::uint32_t> holders_;    ///< the members after the last convergence
    std::map<std::uint32_t, std::optional<open_put>> puts_;
    std::uint64_t put_count_ = 0;
    std::set<bytes> acknowledged_;
};

} // namespace

void try_declared_lists(std::uint64_t seed) {
    declaring_operator{seed}.run();
}

} // namespace conclave::operating
