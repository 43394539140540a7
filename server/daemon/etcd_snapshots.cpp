#include "server/daemon/etcd_snapshots.hpp"

#include "server/core/etcd/kv/messages/call_shares.hpp"
#include "server/daemon/snapshot_messages.hpp"
#include "server/ports/admin/api/backup_coverage.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "conclave/log_line.hpp"

namespace conclave {

void etcd_snapshots::after_batch(
    std::span<const kv::call_id> calls, std::vector<kv::call_output>& answers
) {
    constexpr std::size_t count_max = 8;
    for (const kv::call_id each : calls) {
        const auto& listed = server_.tenants().etcd_connections();
        const tenants::tenant* const own = listed.find(each.connection);
        if (own == nullptr && listed.contains(each.connection)) {
            continue; // its tenant was deleted, and the port closes the connection
        }
        const tenant_id tenant = own != nullptr ? own->id() : tenant_id{};
        if (transfers_.size() == count_max && !try_make_room(each, tenant)) {
            answers.push_back({each, {}, nullptr, kv::error::too_many_requests});
            continue;
        }
        const auto now = std::chrono::steady_clock::now();
        // A server with a leader admits the call only after a barrier.
        const bool counts =
            own == nullptr &&
            admin::counts_as_backup(server_, admin::backup_content::keys, server_.is_serving());
        await_checkpoint(
            each, transfers_[each] = {server_.last_applied(), now, now, counts, tenant}
        );
    }
    std::move(output_.begin(), output_.end(), std::back_inserter(answers));
    output_.clear();
}

/// Ends a transfer whose client has stalled, or one of a tenant or connection that has many.
bool etcd_snapshots::try_make_room(kv::call_id newcomer, tenant_id of_newcomer) {
    constexpr std::chrono::seconds silence_max{5};
    const auto now = std::chrono::steady_clock::now();
    std::optional<kv::call_id> stalled;
    kv::call_shares shares;
    for (const auto& [id, each] : transfers_) {
        shares.set(id, 1);
        if (each.unsent_size > 0 && now - each.last_progress >= silence_max) {
            stalled = id;
        }
    }
    const auto count_of = [this](tenant_id tenant) {
        return std::ranges::count(transfers_ | std::views::values, tenant, &download::tenant);
    };
    const auto& [greediest, of_greediest] =
        *std::ranges::max_element(transfers_, {}, [&](const auto& each) {
            return count_of(each.second.tenant);
        });
    const bool is_unfair = count_of(of_greediest.tenant) > count_of(of_newcomer) + 1;
    const auto yielding = stalled     ? stalled
                          : is_unfair ? greediest
                                      : shares.yielding_to(newcomer, 1);
    if (yielding) {
        output_.push_back({*yielding, {}, nullptr, kv::error::too_many_requests});
        transfers_.erase(*yielding);
    }
    return yielding.has_value();
}

void etcd_snapshots::review() {
    constexpr std::chrono::seconds stall_max{60};
    std::erase_if(transfers_, [&](const auto& each) {
        const bool is_stalled =
            std::chrono::steady_clock::now() - each.second.last_progress > stall_max;
        if (is_stalled) {
            output_.push_back({each.first, {}, nullptr, kv::error::timeout});
        }
        return is_stalled;
    });
}

void etcd_snapshots::await_checkpoint(kv::call_id id, download& which) {
    which.source.reset();
    which.last_progress = which.begun; // the call ends in time if no checkpoint succeeds
    which.request =
        state_.await_checkpoint({which.needed, [this, id] { open(id); }, which.written_count_min});
}

void etcd_snapshots::open(kv::call_id id) {
    auto view = state_.checkpoint().open_view();
    if (!view) {
        log(log_level::warning, "snapshot for an etcd client failed: {}", view.error().text);
        output_.push_back({id, {}, nullptr, kv::error::unhealthy});
        transfers_.erase(id);
        return;
    }
    download& which = transfers_.at(id);
    which.written_count_min = state_.written_count() + 1; // in case this checkpoint is too old
    which.source = std::make_shared<snapshot_messages>(
        id, *std::move(view), which.tenant, which.needed, state_
    );
    read_more(id, which);
}

void etcd_snapshots::read_more(kv::call_id id, download& which) {
    which.last_progress = std::chrono::steady_clock::now();
    if (which.last_message) {
        return finish_if_sent(id, which);
    }
    if (!which.source || which.is_reading || which.unsent_size > snapshot_messages::read_size) {
        return;
    }
    which.is_reading = true;
    reader_.post([this, id, source = which.source] {
        boost::asio::post(loop_.context(), [this, id, messages = source->next()]() mutable {
            on_read(id, std::move(messages));
        });
    });
}

void etcd_snapshots::finish_if_sent(kv::call_id id, download& which) {
    if (which.unsent_size > 0 || std::exchange(which.is_reading, true)) {
        return;
    }
    reader_.post([this, id, counts = which.counts_as_backup] {
        if (counts) {
            last_backup_.record();
        }
        boost::asio::post(loop_.context(), [this, id] {
            if (auto ended = transfers_.extract(id)) {
                output_.push_back(*std::move(ended.mapped().last_message));
                static_cast<void>(loop_.begin_input());
            }
        });
    });
}

void etcd_snapshots::on_read(kv::call_id id, std::vector<kv::call_output> messages) {
    const auto found = transfers_.find(id);
    if (found == transfers_.end()) {
        return;
    }
    if (!messages.empty() && messages.back().end == kv::error::none) {
        found->second.last_message = std::move(messages.back());
        messages.pop_back();
    }
    const bool is_over = !messages.empty() && messages.back().end;
    found->second.is_reading = false;
    // A long order may have been finished and acknowledged after the checkpoint, without a new
    // zxid.
    if (found->second.source->is_too_old()) {
        return await_checkpoint(id, found->second);
    }
    for (kv::call_output& each : messages) {
        found->second.unsent_size += each.message.size();
        output_.push_back(std::move(each));
    }
    if (is_over) {
        transfers_.erase(found);
    } else {
        read_more(id, found->second);
    }
    static_cast<void>(loop_.begin_input()); // the end of the batch sends the output
}

void etcd_snapshots::on_sent(kv::call_id of, std::size_t size) {
    if (const auto found = transfers_.find(of); found != transfers_.end()) {
        found->second.unsent_size -= std::min(size, found->second.unsent_size);
        read_more(of, found->second);
    }
}

} // namespace conclave
