/// The links between the changes of one key.
#pragma once

#include "server/core/etcd/kv/state/change.hpp"

namespace conclave::kv {

/// The newest changes of a key, from which all earlier ones are found.
///
/// Each change names the one before it. Every 64th change also names the 64th before it, and every
/// 4096th the 4096th before it. So any of a million changes is found in less than 600 steps.
struct change_chain {
    change_place newest;
    std::uint32_t count{}; ///< changes since the key's row exists, modulo 2^32
    change_place newest_64th;
    change_place newest_4096th;

    struct links {
        change_place previous;
        change_place distant; ///< much earlier
    };

    /// Adds the newest change.
    /// @return  the links that it must have
    links append(const change_place& at) {
        links made{newest, {}};
        newest = at;
        ++count;
        if (count % 4096 == 0) {
            made.distant = newest_4096th;
            newest_4096th = at;
            newest_64th = at;
        } else if (count % 64 == 0) {
            made.distant = newest_64th;
            newest_64th = at;
        }
        return made;
    }

    friend bool operator==(const change_chain&, const change_chain&) = default;
};

} // namespace conclave::kv
