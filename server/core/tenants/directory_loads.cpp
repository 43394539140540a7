/// The replicated steps of a load. It fills the rows of a tenant that no name leads to, and then
/// gives that tenant the name of the old one.
#include "server/core/rows/checked_row.hpp"
#include "server/core/tenants/directory.hpp"

namespace conclave::tenants {

using entries::tenant_load;

directory::effect directory::apply(zxid at, const tenant_load& step) {
    const record* const known = find(step.name);
    if (known == nullptr) {
        return {outcome::not_found};
    }
    const auto found = loads_.find(step.name);
    const bool is_running = found != loads_.end() && found->second.token == step.token;
    if (known->load_token == step.token) { // the answer to its publication was lost
        return {outcome::done};
    }
    if (step.what == tenant_load::verb::begin) {
        return {is_running ? outcome::done : begin_load(*known, step)};
    }
    if (!is_running) {
        return {outcome::load_ended};
    }
    if (step.what == tenant_load::verb::abort) {
        abort_load(step.name);
        return {outcome::done};
    }
    return step.what == tenant_load::verb::rows ? effect{add_rows(found->second, step)}
                                                : publish(at, found->second, step);
}

/// It ends an earlier load, whose command may have been killed.
outcome directory::begin_load(const record& into, const tenant_load& step) {
    if (into.id != step.replaced) {
        return outcome::changed;
    }
    const std::optional<tenant_id> id = draw_id();
    if (!id) {
        return outcome::too_many;
    }
    abort_load(step.name);
    write(loads_[step.name] = {*id, step.name, step.token});
    return outcome::done;
}

outcome directory::add_rows(staged_load& to, const tenant_load& step) {
    if (step.checksum != to.checksum) {
        const bool is_repeated = step.checksum_after() == to.checksum;
        return is_repeated ? outcome::done : outcome::load_ended;
    }
    rows::write_buffer own{rows_, to.id};
    static_cast<void>(step.for_each_row([&](rows::table in, bytes_view key, bytes_view value) {
        own.put(in, key, value);
    }));
    to.checksum = step.checksum_after();
    write(to);
    return outcome::done;
}

directory::effect directory::publish(zxid at, const staged_load& load, const tenant_load& step) {
    record& listed = by_name_.at(step.name);
    if (const auto refusal = static_cast<outcome>(step.refusal); refusal != outcome::done) {
        return {refusal};
    }
    if (step.checksum != load.checksum || load.checksum == 0) {
        return {outcome::load_ended};
    }
    if (step.size > listed.limit(tenant_limit::size).value()) {
        return {outcome::over_quota};
    }
    const tenant_id replaced = std::exchange(listed.id, load.id);
    listed.load_token = step.token;
    write(listed);
    mark_deleted(replaced);
    begin_zxids(listed.id, at, step.seen, step.rewinds);
    rows_.erase(rows::table::tenant, key_of_load(listed.id));
    loads_.erase(step.name);
    return {outcome::done, listed.id, replaced};
}

void directory::abort_load(const bytes& name) {
    if (const auto ended = loads_.extract(name)) {
        rows_.erase(rows::table::tenant, key_of_load(ended.mapped().id));
        mark_deleted(ended.mapped().id);
    }
}

void directory::write(const staged_load& which) {
    rows_.put(rows::table::tenant, key_of_load(which.id), rows::encode_checked(which));
}

bool directory::is_to_come(tenant_id which) const {
    return which > newest() ||
           std::ranges::any_of(loads_, [&](const auto& each) { return each.second.id == which; });
}

} // namespace conclave::tenants
