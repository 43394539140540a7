#include "server/core/zookeeper/service/request_path.hpp"

#include "conclave/request_info.hpp"

namespace conclave::zookeeper {

bytes_view path_of_request(opcode type, bytes_view body) {
    const path_position position = info_of(type).path;
    jute::reader in{body};
    if (position == path_position::first_operation) {
        multi_header header;
        in(header);
        if (header.done) {
            return {};
        }
    }
    std::optional<bytes_view> path;
    if (position != path_position::none) {
        in(path);
    }
    return path.value_or(bytes_view{});
}

} // namespace conclave::zookeeper
