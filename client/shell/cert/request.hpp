/// The arguments of `conclave cert`, checked as far as that needs no file and no server.
#pragma once

#include "client/shell/arguments.hpp"

#include <string>
#include <vector>

namespace conclave::shell::cert {

enum class verb { issue, renew, revoke, list };

struct request {
    verb what = verb::list;
    std::string target; ///< a name or a file
    bool is_file = false;
    std::vector<std::string> znodes;
    std::vector<std::string> key_prefixes;
    int days = 0;
    std::string tenant{}; ///< empty: `default`
};

[[nodiscard]] outcome<request> parse_request(const arguments& given);

/// True if the name is safe as a common name, as an etcd user and as the name of a folder.
[[nodiscard]] bool is_application_name(std::string_view name);

} // namespace conclave::shell::cert
