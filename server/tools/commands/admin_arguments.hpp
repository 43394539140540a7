/// The options by which a command reaches the admin endpoint.
#pragma once

#include "server/tools/commands/admin_download.hpp"

#include <CLI/CLI.hpp>

#include <vector>

namespace conclave {

struct admin_arguments {
    std::string address;
    std::string token_file;
    std::string credentials_file;
    remote::tls_files keys;
    std::int64_t timeout_s = admin_address{}.patience.count();

    void add_options(CLI::App& to);

    /// @return an error message if an argument cannot be used
    [[nodiscard]] result<std::vector<admin_address>, std::string> servers() const;
};

} // namespace conclave
