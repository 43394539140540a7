/// Reads the entries of a configuration by the table of known keys.
#pragma once

#include "server/configuration/diagnostic.hpp"
#include "server/configuration/draft.hpp"
#include "server/configuration/known_keys.hpp"

#include <cstddef>
#include <string_view>
#include <vector>

namespace conclave::configuration {

/// Puts the values of entries into a draft, and reports what is to be said about each: unknown and
/// repeated keys, values that cannot be used, keys without effect.
/// The draft and the report must outlive it.
class entry_reader {
public:
    /// With `strict`, an unknown key is an error.
    entry_reader(draft& into, report& out, bool strict)
        : into_(into), keys_(bind_keys(into)), out_(out), is_strict_(strict) {}

    /// Reads a line of a file.
    void read(std::string_view written_key, std::string_view value, const place& at);

    /// Reads an option `-D`. There, unlike in a file, ZooKeeper requires the prefix `zookeeper.`.
    void read_flag(std::string_view written_key, std::string_view value, const place& at);

    /// Applies `pathsRelativeToFile`, and reports the entries about SASL between servers. Call it
    /// after the last entry, because both depend on other entries.
    void finish();

private:
    struct deferred_entry {
        const key_rule* rule;
        place at;
    };

    void resolve_paths();
    void report_unknown(std::string_view key, const place& at);
    [[nodiscard]] bool
    refuses_prefix(std::string_view key, std::string_view value, const place& at);
    void apply(const key_rule& rule, std::string_view key, std::string_view value, const place& at);
    void apply_instead(
        const key_rule& rule,
        std::string_view key,
        std::string_view value,
        const std::string& problem,
        const place& at
    );
    void remark_on_value(
        const key_rule& rule, std::string_view key, std::string_view value, const place& at
    );
    void remark_on_support(
        const key_rule& rule, std::string_view key, std::string_view value, const place& at
    );
    void report_support(const key_rule& rule, std::string_view name, const place& at);

    draft& into_;
    std::vector<key_row> keys_;
    report& out_;
    bool is_strict_;
    std::size_t unknown_count_ = 0;
    std::vector<deferred_entry> quorum_sasl_entries_;
};

} // namespace conclave::configuration
