#include "server/tools/from_etcd/v2_keys.hpp"

#include "server/core/etcd/kv/messages/wire.hpp"

namespace conclave::migration {

namespace {

/// The v2 store has the keys of clients below this path, and etcd's own records below "/0".
constexpr bytes_view client_root = "/1";

struct v2_request {
    bytes_view method;
    bytes_view path;

    static void fields(auto& archive, auto& message) {
        archive(2, "Method", message.method);
        archive(3, "Path", message.path);
    }
};

} // namespace

bytes v2_key_written_by(bytes_view entry) {
    const auto request = kv::decode<v2_request>(entry);
    const bool is_write = request && (request->method == "PUT" || request->method == "POST");
    return is_write && request->path.starts_with(bytes{client_root} + '/')
               ? bytes{request->path.substr(client_root.size())}
               : bytes{};
}

/// The file holds the store as JSON. Quotes in its values are escaped, so they cannot match.
bytes v2_key_in_snapshot(bytes_view file) {
    const bytes field = R"("Path":")" + bytes{client_root};
    const std::size_t found = file.find(field + '/');
    if (found == bytes_view::npos) {
        return {};
    }
    const bytes_view rest = file.substr(found + field.size());
    return bytes{rest.substr(0, rest.find('"'))};
}

} // namespace conclave::migration
