#include "server/disk/archive/tenant_export.hpp"

namespace conclave::archive {

bool tenant_export::next(visitor visit) {
    constexpr std::size_t part_size = std::size_t{1} << 20U;
    std::size_t size = 0;
    for (; table_index_ < rows::table_count; ++table_index_, next_key_.clear()) {
        const rows::table_facts& table = rows::table_list.at(table_index_);
        const auto take = [&](bytes_view key, bytes_view value) {
            visit(table.which, key, value);
            size += key.size() + value.size();
            return size < part_size;
        };
        if (table.which == rows::table::node) {
            walk_.work(nodes_, [&](bytes_view path, const tree::node_view& node) {
                return take(path, tree::encode_node(node.head, node.acl, node.data));
            });
        } else if (table.which == rows::table::session || table.owner == rows::table_owner::etcd) {
            rows_.scan_from(
                table.which,
                {},
                bytes{next_key_},
                [&](bytes_view key, bytes_view value) {
                    next_key_.assign(key).push_back('\0');
                    return take(key, value);
                }
            );
        }
        if (size >= part_size) {
            return true;
        }
    }
    return size != 0;
}

} // namespace conclave::archive
