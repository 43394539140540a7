/// The flags of one start, from the command line and variables or from a file.
#pragma once

#include "server/etcd_program/flag_table.hpp"
#include "server/etcd_program/flag_values.hpp"

#include <map>
#include <span>
#include <string>
#include <vector>

namespace conclave::as_etcd {

/// Holds only values that have the syntax of their flag. An empty value counts as not given.
class given_flags {
public:
    /// `origin` names the value in messages: "--name", "ETCD_NAME" or "etcd.yaml: name".
    /// @throws start_failure with `exit_code` if the value cannot be parsed
    void set(const flag_rule& rule, const std::string& value, std::string origin, int exit_code);

    void warn(std::string sentence) { warnings_.push_back(std::move(sentence)); }

    [[nodiscard]] bool has(std::string_view name) const { return values_.contains(name); }

    [[nodiscard]] std::string text(std::string_view name, std::string_view otherwise = {}) const;

    [[nodiscard]] bool is_on(std::string_view name) const { return text(name) == "true"; }

    [[nodiscard]] std::int64_t number(std::string_view name, std::int64_t otherwise) const;

    /// Returns nothing unless it is positive.
    [[nodiscard]] std::optional<std::chrono::milliseconds>
    duration(std::string_view name, std::string_view otherwise = {}) const;

    /// The last entry for the gate in --feature-gates counts. One that cannot be parsed is ignored.
    [[nodiscard]] bool is_gate_on(std::string_view gate) const;

    /// Returns each URL once.
    [[nodiscard]] std::vector<url>
    urls(std::string_view name, std::string_view otherwise = {}) const;

    /// "--name" if it was not given.
    [[nodiscard]] std::string origin(std::string_view name) const;

    [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }

    bool is_from_file = false;

private:
    struct given_value {
        std::string text;
        std::string origin;
    };

    std::map<std::string_view, given_value> values_; ///< by the names in the table
    std::vector<std::string> warnings_;
};

/// With a configuration file, all other flags and variables are ignored.
/// @param variables  "NAME=VALUE"
/// @throws start_failure
[[nodiscard]] given_flags
read_flags(std::span<const std::string_view> words, std::span<const std::string_view> variables);

} // namespace conclave::as_etcd
