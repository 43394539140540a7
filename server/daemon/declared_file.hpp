/// Notices changed server lines in the configuration of a running server (decision 21).
#pragma once

#include "server/configuration/load.hpp"

#include <conclave/result.hpp>

#include <optional>
#include <string>

namespace conclave {

/// The server lines of the files, or the reason why they cannot be used.
using declared_lines = result<server_list, std::string>;

/// Compares contents, because orchestrators exchange links and tools preserve times.
///
/// Owner: `ensemble_services`. It reads files, so it is used by one other thread at a time.
class declared_file {
public:
    /// `started` must outlive this.
    explicit declared_file(const configuration::loaded& started)
        : started_(started), dynamic_path_(started.values.dynamic_configuration_file) {}

    /// Returns the lines once for each content that two calls in a row have found. A file that is
    /// just being written could pass for a shorter list.
    [[nodiscard]] std::optional<declared_lines> look();

private:
    [[nodiscard]] std::string contents() const;
    [[nodiscard]] declared_lines load();

    const configuration::loaded& started_;
    std::string dynamic_path_;
    std::string seen_;
    std::string taken_; ///< contents of the last result
};

} // namespace conclave
