#include "server/ports/admin/facts/load_facts.hpp"

#include <conclave/control_characters.hpp>
#include <conclave/path.hpp>
#include <conclave/shell_word.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave::admin {

bytes limiting_command(const client_load& of) {
    const bytes& prefix = of.limited_prefix;
    const bool is_text = utf8::is_valid(prefix) && text::with_byte_escapes(prefix, "") == prefix;
    // Only the server of the client knows its rate.
    if (prefix.empty() || of.taken.address.starts_with("server") || !is_text ||
        (!of.taken.is_etcd && !path::is_valid(prefix))) {
        return {};
    }
    return fmt::format(
        "conclave setquota {}-{} {} {}{}",
        of.taken.is_etcd ? "-kv " : "",
        2 * of.taken.write_steps > of.taken.steps ? "writeRate" : "readRate",
        std::max<std::int64_t>(1, static_cast<std::int64_t>(of.operation_rate / 2)),
        prefix.starts_with('-') ? "-- " : "",
        shell_word(prefix)
    );
}

} // namespace conclave::admin
