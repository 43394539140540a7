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
/// `ensemble_services` and `declared_check` each own one. It reads files, so they use it on one
/// other thread at a time.
class declared_file {
public:
    /// `started` must outlive this.
    explicit declared_file(const configuration::loaded& started)
        : started_(started), dynamic_path_(started.values.dynamic_configuration_file) {}

    /// Returns the lines once for each content that two calls in a row have found. A file that is
    /// just being written could pass for a shorter list.
    [[nodiscard]] std::optional<declared_lines> look();

    /// Returns the present lines, even if the file is still being written. Any client can cause
    /// this call, so it parses a usable content only once.
    [[nodiscard]] declared_lines peek();

private:
    [[nodiscard]] std::string contents() const;
    [[nodiscard]] declared_lines load();

    const configuration::loaded& started_;
    std::string dynamic_path_;
    std::string seen_;
    std::string taken_;  ///< contents of the last result of `look`
    std::string parsed_; ///< contents from which `lines_` came
    declared_lines lines_{server_list{}};
};

} // namespace conclave
