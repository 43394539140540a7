/// The budgets that all client ports of a server share.
#pragma once

#include "server/ports/net/sockets/descriptor_budget.hpp"
#include "server/ports/net/sockets/memory_budget.hpp"
#include "server/ports/net/sockets/settings.hpp"

#include <memory>

namespace conclave::net {

/// Copies refer to the same budgets. Connections keep them alive, because a connection may outlive
/// its port in the queue of a loop that has ended. Any thread.
struct common_budgets {
    explicit common_budgets(const common_limits& limits = {})
        : descriptors(std::make_shared<descriptor_budget>(limits.descriptor_count_max))
        , requests(std::make_shared<memory_budget>(
              limits.requests,
              "unfinished requests of all clients take too much memory, and it holds the most"
          ))
        , answers(std::make_shared<memory_budget>(
              limits.answers,
              "unread answers of all clients take too much memory, and it holds the most"
          )) {}

    std::shared_ptr<descriptor_budget> descriptors;
    std::shared_ptr<memory_budget> requests;
    std::shared_ptr<memory_budget> answers;
};

} // namespace conclave::net
