#include "server/tools/zookeeper_scripts/transaction_text.hpp"

#include "server/tools/from_zookeeper/import/zookeeper_transaction.hpp"
#include "server/tools/zookeeper_scripts/java_text.hpp"

#include <conclave/jute.hpp>
#include <conclave/path.hpp>
#include <conclave/protocol.hpp>

#include <fmt/format.h>

#include <optional>
#include <stdexcept>
#include <vector>

namespace conclave::zookeeper_scripts {

namespace {

using maintenance::zookeeper_transaction;

std::string name_of(std::int32_t type) {
    switch (static_cast<opcode>(type)) {
    case opcode::create_session:
        return "createSession";
    case opcode::close_session:
        return "closeSession";
    case opcode::error:
        return "error";
    case opcode::create:
        return "create";
    case opcode::create2:
        return "create2";
    case opcode::create_container:
        return "createContainer";
    case opcode::create_ttl:
        return "createTtl";
    case opcode::remove:
        return "delete";
    case opcode::delete_container:
        return "deleteContainer";
    case opcode::set_data:
        return "setData";
    case opcode::reconfig:
        return "reconfig";
    case opcode::set_acl:
        return "setACL";
    case opcode::check:
        return "check";
    case opcode::multi:
        return "multi";
    default:
        return fmt::format("unknown {}", type);
    }
}

/// A text field in the format of jute's `toString`.
std::string quoted(bytes_view text) {
    std::string escaped{"'"};
    for (const char each : text) {
        switch (each) {
        case '\0':
        case '\n':
        case '\r':
        case ',':
        case '}':
        case '%':
            escaped += fmt::format("%{:02X}", static_cast<unsigned char>(each));
            break;
        default:
            escaped += each;
        }
    }
    return escaped;
}

std::string quoted(const acl_record& entry) {
    return fmt::format(
        "{},s{{{},{}}}",
        entry.permissions,
        entry.scheme ? quoted(*entry.scheme) : "",
        entry.id ? quoted(*entry.id) : ""
    );
}

/// A list of records, each of which ends with a line break.
std::string list_of(const std::vector<acl_record>& entries) {
    std::string text;
    for (const acl_record& each : entries) {
        text += (text.empty() ? "" : ", ") + quoted(each) + '\n';
    }
    return '[' + text + ']';
}

std::string vector_of(const std::vector<std::string>& parts) {
    return fmt::format("v{{{}}}", fmt::join(parts, ","));
}

class body_printer {
public:
    explicit body_printer(bytes_view body) : in_(body) {}

    std::string describe(opcode type) {
        switch (type) {
        case opcode::create_session:
        case opcode::error:
            return std::to_string(number<std::int32_t>());
        case opcode::close_session:
            return in_.rest().empty() ? "" : vector_of(quoted_paths());
        case opcode::create:
        case opcode::create2:
            return describe_create();
        case opcode::create_container: {
            const std::string node = created_node();
            return fmt::format("{},{}", node, number<std::int32_t>());
        }
        case opcode::create_ttl: {
            const std::string node = created_node();
            const auto cversion = number<std::int32_t>();
            return fmt::format("{},{},{}", node, cversion, number<std::int64_t>());
        }
        case opcode::remove:
        case opcode::delete_container:
            return quoted(text());
        case opcode::set_data:
        case opcode::reconfig: {
            const bytes_view path = text();
            const bytes_view data = text();
            return fmt::format("{},{},{}", path, data, number<std::int32_t>());
        }
        case opcode::set_acl:
            return describe_set_acl();
        case opcode::multi:
            return describe_parts();
        default:
            throw std::runtime_error{
                fmt::format("Unsupported Txn with type={}", static_cast<std::int32_t>(type))};
        }
    }

    [[nodiscard]] bool ok() const { return in_.ok(); }

private:
    template <class Number>
    Number number() {
        Number value{};
        in_(value);
        return value;
    }

    /// A missing text reads as an empty one.
    bytes_view text() {
        std::optional<bytes_view> maybe;
        in_(maybe);
        return maybe.value_or(bytes_view{});
    }

    std::vector<std::string> quoted_paths() {
        std::vector<bytes_view> paths;
        in_(paths);
        std::vector<std::string> found;
        found.reserve(paths.size());
        for (const bytes_view path : paths) {
            found.push_back(quoted(path));
        }
        return found;
    }

    std::string created_node() {
        const bytes_view path = text();
        const bytes_view data = text();
        std::vector<acl_record> access;
        in_(access);
        return fmt::format("{},{},{}", path, data, list_of(access));
    }

    /// ZooKeeper before 3.4 did not write the counter of the parent.
    std::string describe_create() {
        const std::string node = created_node();
        const bool is_ephemeral = number<bool>();
        const std::int32_t cversion = in_.ok() && in_.rest().empty() ? -1 : number<std::int32_t>();
        return fmt::format("{},{},{}", node, is_ephemeral, cversion);
    }

    std::string describe_set_acl() {
        const std::string path = quoted(text());
        std::vector<acl_record> access;
        in_(access);
        std::vector<std::string> entries;
        entries.reserve(access.size());
        for (const acl_record& each : access) {
            entries.push_back("s{" + quoted(each) + "}");
        }
        return fmt::format("{},{},{}", path, vector_of(entries), number<std::int32_t>());
    }

    /// The bodies of the parts are printed as they are.
    std::string describe_parts() {
        const auto count = number<std::int32_t>();
        std::string parts;
        for (std::int32_t index = 0; in_.ok() && index < count; ++index) {
            const std::string name = name_of(number<std::int32_t>());
            parts += fmt::format("{}{}:{}", index == 0 ? "" : ";", name, text());
        }
        return parts;
    }

    jute::reader in_;
};

zookeeper_transaction decode_header(bytes_view record) {
    zookeeper_transaction found;
    jute::reader in{record};
    in(found);
    found.body = in.rest();
    if (!in.ok()) {
        throw std::runtime_error{"a transaction is too short for its header"};
    }
    return found;
}

} // namespace

zxid zxid_of(bytes_view record) {
    return decode_header(record).at;
}

std::string describe_transaction(bytes_view record) {
    const zookeeper_transaction what = decode_header(record);
    body_printer body{what.body};
    const std::string details = body.describe(static_cast<opcode>(what.type));
    if (!body.ok()) {
        throw std::runtime_error{
            fmt::format("the transaction at zxid 0x{:x} cannot be decoded", what.at.value)};
    }
    const std::string line = fmt::format(
        "{} session 0x{:x} cxid 0x{:x} zxid 0x{:x} {} {}",
        java_time(what.time_ms, short_layout),
        static_cast<std::uint64_t>(what.session),
        static_cast<std::uint32_t>(what.cxid),
        static_cast<std::uint64_t>(what.at.value),
        name_of(what.type),
        details
    );
    return utf8::replace_invalid(line) + (line.ends_with('\n') ? "" : "\n");
}

} // namespace conclave::zookeeper_scripts
