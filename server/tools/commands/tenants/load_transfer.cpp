#include "server/tools/commands/tenants/load_transfer.hpp"

#include "server/tools/maintenance/founding.hpp"
#include "server/tools/maintenance/progress.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <thread>

namespace conclave {

using entries::tenant_load;
using maintenance::progress;

load_transfer::load_transfer(std::vector<admin_address> servers, std::string tenant)
    : servers_(std::move(servers)), tenant_(std::move(tenant)) {}

/// Without a body, it asks about the target. @return the answer
bytes load_transfer::persist(const std::string& body) {
    using namespace std::chrono_literals;
    using clock = std::chrono::steady_clock;
    constexpr unsigned accepted_status = 200;
    constexpr unsigned busy_status = 429;
    constexpr unsigned unavailable_status = 503;
    const std::string target = "/v1/tenant-loads/" + tenant_;
    bytes answer;
    const auto keep = [&](bytes_view part) {
        answer += part;
        return true;
    };
    auto give_up_at = clock::now() + (body.empty() ? 0s : 60s);
    for (auto keep_alive_at = clock::now() + 2s;; std::this_thread::sleep_for(10ms)) {
        answer.clear();
        const auto told = servers_.download(target, keep, body);
        if (told && told->status == accepted_status) {
            return answer;
        }
        const bool is_busy = told && told->status == busy_status;
        // Another server may take a step that this one cannot.
        const bool may_pass =
            told ? told->status == unavailable_status : !servers_.was_refused() || !body.empty();
        if (!is_busy && (!may_pass || clock::now() >= give_up_at)) {
            is_answer_final_ = told && !may_pass;
            throw std::runtime_error{told ? told->problem : told.error()};
        }
        progress::current().stop_if_interrupted();
        if (!is_busy) {
            servers_.turn_to_next();
        } else if (clock::now() >= keep_alive_at) {
            static_cast<void>(servers_.download(target, keep, keep_alive_));
            keep_alive_at = clock::now() + 2s;
            give_up_at = clock::now() + 60s;
        }
    }
}

load_target load_transfer::describe_target() {
    const auto told = nlohmann::json::parse(persist({}), nullptr, false);
    if (!told.is_object() || told.value("row_format", 0) != rows::format_max) {
        throw std::runtime_error{"the server runs another release: use the programs of that one"};
    }
    return {
        tenant_id{told.at("id").get<std::uint32_t>()},
        told.at("has_data"),
        told.at("revision"),
        told.at("bytes_limit"),
        told.at("own_backups")};
}

void load_transfer::take(const tenant_load& step) {
    const bytes body = encode(step);
    if (body.size() > tenant_load::size_max) {
        throw std::runtime_error{"a znode or a key is larger than 32 MiB: delete it in the source"};
    }
    persist(body);
}

/// A part delays the writes of other tenants for as long as the disk takes to write it. The pause
/// after it leaves them a third of the time.
void load_transfer::send_rows(const rows::write_buffer& tables, tenant_load& step) {
    constexpr std::size_t part_size = std::size_t{256} << 10U;
    constexpr std::chrono::milliseconds pause_max{10};
    bytes part;
    const auto flush = [&] {
        step.rows = part;
        const auto began = std::chrono::steady_clock::now();
        take(step);
        const std::chrono::nanoseconds taken = std::chrono::steady_clock::now() - began;
        std::this_thread::sleep_for(std::min<std::chrono::nanoseconds>(taken / 2, pause_max));
        step.checksum = step.checksum_after();
        progress::current().advance(std::ssize(part));
        part.clear();
    };
    for (const rows::table_facts& each : rows::table_list) {
        if (each.owner == rows::table_owner::tenants) {
            continue;
        }
        tables.scan(each.which, {}, [&](bytes_view key, bytes_view value) {
            tenant_load::append_row(part, each.which, key, value);
            part.size() >= part_size ? flush() : void();
            return true;
        });
    }
    flush();
}

void load_transfer::send(
    tenant_id replaced, const rows::write_buffer& tables, tenant_load publication
) {
    using enum tenant_load::verb;
    const std::uint64_t token = maintenance::founding::draw_number() | 1U;
    const tenant_load first{begin, tenant_, token, replaced};
    tenant_load step{rows, tenant_, token};
    const auto give_up = [&] {
        const auto ignore = [](bytes_view) {
            return true;
        };
        // If this fails too, the leader aborts the load after a while.
        static_cast<void>(servers_.download(
            "/v1/tenant-loads/" + tenant_, ignore, encode(tenant_load{abort, tenant_, token})
        ));
    };
    try {
        take(first);
        keep_alive_ = encode(first);
        send_rows(tables, step);
        publication.what = publish;
        publication.name = tenant_;
        publication.token = token;
        publication.checksum = step.checksum;
        step.what = publish;
        take(publication);
    } catch (const maintenance::interruption&) {
        if (step.what != publish) {
            throw;
        }
        throw std::runtime_error{
            "interrupted at the publication: the tenant has either its old data or the new"};
    } catch (const std::runtime_error& problem) {
        give_up();
        const bool is_in_doubt = step.what == publish && !is_answer_final_;
        throw std::runtime_error{fmt::format(
            "{}. The tenant {}",
            problem.what(),
            is_in_doubt ? "has either its old data or the new" : "is unchanged"
        )};
    }
}

} // namespace conclave
