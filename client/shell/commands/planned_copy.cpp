#include "client/shell/commands/planned_copy.hpp"

#include "client/shell/commands/progress.hpp"
#include "client/shell/copy/copy_steps.hpp"

#include <fmt/format.h>

namespace conclave::shell::commands {

outcome<copy_plan> check_copy(shell& in, const copy_order& order) {
    progress checked{in, "checked", order.nodes.count()};
    auto plan = plan_copy(order, [&checked](std::size_t count) { checked.show(count); });
    if (!plan) {
        return with_sequel(plan.error(), "Nothing was written");
    }
    if (plan->ephemeral_count > 0) {
        in.output().remark(fmt::format(
            "skipped {} ephemeral nodes: they belong to the sessions that created them",
            plan->ephemeral_count
        ));
    }
    if (plan->kept_count > 0) {
        in.output().remark(fmt::format(
            "kept {} nodes that are not in the file: ephemeral nodes of active sessions, ancestors "
            "of these, and nodes that cannot be listed",
            plan->kept_count
        ));
    }
    if (plan->keeps_root) {
        in.output().remark("/ keeps its own data and ACL; -f overwrites them");
    }
    return plan;
}

outcome<> write_copy(shell& in, const copy_order& order, copy_plan& plan, std::string_view advice) {
    progress written{in, "wrote", order.nodes.count()};
    auto done = carry_out(order, plan, [&written](std::size_t count) { written.show(count); });
    if (!done) {
        return with_sequel(done.error(), fmt::format("The copy may be incomplete. {}", advice));
    }
    return done;
}

} // namespace conclave::shell::commands
