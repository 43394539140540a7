/// The opcodes whose record describes one write of a client.
#pragma once

#include <conclave/protocol.hpp>

namespace conclave::zookeeper {

/// The switches over this type have no `default`, and this module compiles with -Werror=switch. So
/// the compiler names every place that a new write needs.
enum class write_type : std::uint8_t {
    create,
    create2,
    create_container,
    create_ttl,
    remove,
    set_data,
    set_acl,
    check,
    check_node,
    set_metadata,
    multi_set_acl,
    reconfig,
    other
};

[[nodiscard]] constexpr write_type write_type_of(opcode type) {
    switch (type) {
    case opcode::create:
        return write_type::create;
    case opcode::create2:
        return write_type::create2;
    case opcode::create_container:
        return write_type::create_container;
    case opcode::create_ttl:
    case opcode::create_copy: // the same record
        return write_type::create_ttl;
    case opcode::remove:
        return write_type::remove;
    case opcode::set_data:
        return write_type::set_data;
    case opcode::set_acl:
        return write_type::set_acl;
    case opcode::check:
        return write_type::check;
    case opcode::check_node:
        return write_type::check_node;
    case opcode::set_metadata:
        return write_type::set_metadata;
    case opcode::multi_set_acl:
        return write_type::multi_set_acl;
    case opcode::reconfig:
        return write_type::reconfig;
    case opcode::create_session:
    case opcode::close_session:
    case opcode::error:
    case opcode::notification:
    case opcode::exists:
    case opcode::get_data:
    case opcode::get_acl:
    case opcode::get_children:
    case opcode::sync:
    case opcode::ping:
    case opcode::get_children2:
    case opcode::multi:
    case opcode::check_watches:
    case opcode::remove_watches:
    case opcode::delete_container:
    case opcode::multi_read:
    case opcode::auth:
    case opcode::set_watches:
    case opcode::sasl:
    case opcode::get_ephemerals:
    case opcode::get_all_children_number:
    case opcode::set_watches2:
    case opcode::add_watch:
    case opcode::who_am_i:
    case opcode::get_node:
    case opcode::get_limits:
        break;
    }
    return write_type::other;
}

} // namespace conclave::zookeeper
