#include "conclave/request_info.hpp"

#include <array>
#include <cstddef>

namespace conclave {

namespace {

constexpr request_access neither = request_access::none;
constexpr request_access reads = request_access::read;
constexpr request_access writes = request_access::write;
constexpr path_position no_path = path_position::none;
constexpr path_position path_first = path_position::first_field;
constexpr path_position in_operation = path_position::first_operation;

constexpr request_info request_table[] = {
    {{}, "other", "NA", neither, no_path}, // a number that some client made up
    {opcode::create_session, "createSession", "SESS", neither, no_path},
    {opcode::close_session, "closeSession", "CLOS", writes, no_path},
    {opcode::create, "create", "CREA", writes, path_first},
    {opcode::create2, "create2", "CREA", writes, path_first},
    {opcode::create_container, "createContainer", "CREA", writes, path_first},
    {opcode::create_ttl, "createTTL", "CREA", writes, path_first},
    {opcode::remove, "delete", "DELE", writes, path_first},
    {opcode::delete_container, "deleteContainer", "DELE", neither, no_path}, // of a leader alone
    {opcode::exists, "exists", "EXIS", reads, path_first},
    {opcode::get_data, "getData", "GETD", reads, path_first},
    {opcode::set_data, "setData", "SETD", writes, path_first},
    {opcode::get_acl, "getACL", "GETA", reads, path_first},
    {opcode::set_acl, "setACL", "SETA", writes, path_first},
    {opcode::get_children, "getChildren", "GETC", reads, path_first},
    {opcode::get_children2, "getChildren2", "GETC", reads, path_first},
    {opcode::get_all_children_number, "getAllChildrenNumber", "GETACN", reads, path_first},
    {opcode::get_ephemerals, "getEphemerals", "GETE", reads, no_path}, // a prefix, or null
    {opcode::sync, "sync", "SYNC", neither, path_first},
    {opcode::ping, "ping", "PING", reads, no_path},
    {opcode::check, "check", "CHEC", neither, path_first},
    {opcode::multi, "multi", "MULT", writes, in_operation},
    {opcode::multi_read, "multiRead", "MLTR", reads, in_operation},
    {opcode::reconfig, "reconfig", "RECO", writes, no_path},
    {opcode::check_watches, "checkWatches", "CHKW", reads, path_first},
    {opcode::remove_watches, "removeWatches", "REMW", reads, path_first},
    {opcode::set_watches, "setWatches", "SETW", reads, no_path},
    {opcode::set_watches2, "setWatches2", "STW2", reads, no_path},
    {opcode::add_watch, "addWatch", "ADDW", reads, path_first},
    {opcode::auth, "auth", "NA", neither, no_path},
    {opcode::sasl, "sasl", "NA", neither, no_path},
    {opcode::who_am_i, "whoAmI", "HOMI", reads, no_path},
    {opcode::get_node, "getNode", "NA", reads, path_first},
    {opcode::get_limits, "getLimits", "NA", reads, path_first},
};

/// The row of each opcode, from `opcode_min` on: a request is looked up several times on its way.
constexpr std::int32_t opcode_min = -128;
constexpr auto row_by_opcode = [] {
    std::array<std::uint8_t, 256> rows{};
    for (std::size_t row = 1; row < std::size(request_table); ++row) {
        const std::int32_t type = static_cast<std::int32_t>(request_table[row].type);
        rows.at(static_cast<std::size_t>(type - opcode_min)) = static_cast<std::uint8_t>(row);
    }
    return rows;
}();

} // namespace

const request_info& info_of(opcode type) {
    const std::int64_t index = static_cast<std::int64_t>(type) - opcode_min;
    const bool is_known = index >= 0 && index < std::int64_t{row_by_opcode.size()};
    return request_table[is_known ? row_by_opcode[static_cast<std::size_t>(index)] : 0];
}

} // namespace conclave
