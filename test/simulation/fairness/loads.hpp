/// The requests of greedy clients, and those that fill the servers for them.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"

#include <conclave/protocol.hpp>

#include <string_view>
#include <vector>

namespace conclave::fairness {

/// The size of everything that is large: children of /big, keys below /big/, watches, ephemerals.
inline constexpr std::size_t large_count = 3000;

inline constexpr std::int64_t big_lease = 1;

struct key_call {
    kv::method what{};
    bytes request; ///< of a stream: one message, which is sent `large_count` times
};

/// A client sends its requests again and again, so many at a time.
struct load {
    std::string_view name;
    std::size_t window = 1;
    std::vector<bytes> frames{};
    std::vector<key_call> calls{};
    bool connects_again = false; ///< after each round
};

/// The paths of the first children of /big; `child_path(2 * index + 1)` is free.
[[nodiscard]] bytes child_path(std::size_t number);

/// `type`: create or remove.
void append_operation(bytes& multi, opcode type, bytes_view path, create_mode mode = {});
[[nodiscard]] bytes multi_frame(bytes_view operations, opcode type = opcode::multi);

/// Both are sent once. Budgets allow `rate` reads below /slow, and as many writes below /slow/.
[[nodiscard]] load node_filling(std::int64_t rate);
[[nodiscard]] load key_filling();

[[nodiscard]] std::vector<load> greedy_loads();

} // namespace conclave::fairness
