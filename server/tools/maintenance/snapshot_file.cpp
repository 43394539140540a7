#include "server/tools/maintenance/snapshot_file.hpp"

#include "server/disk/store/snapshots/snapshot_loader.hpp"
#include "server/tools/maintenance/octet_source.hpp"
#include "server/tools/maintenance/progress.hpp"

#include <fmt/format.h>

namespace conclave::maintenance {

namespace fs = std::filesystem;

std::string digest_text(std::uint64_t high, std::uint64_t low) {
    return fmt::format("{:016x}{:016x}", high, low);
}

std::string count_text(std::int64_t node_count, std::int64_t key_count) {
    return key_count == 0 ? fmt::format("{} nodes", node_count)
                          : fmt::format("{} nodes and {} keys", node_count, key_count);
}

verification_failure failure_to_open(const fs::path& file, std::string text) {
    std::error_code ignored; // then its type is unknown
    return {std::move(text), fs::status(file, ignored).type() == fs::file_type::not_found};
}

result<void, verification_failure> load_snapshot(const fs::path& file, const fs::path& directory) {
    auto source = open_source(file.string());
    if (!source) {
        return unexpected{failure_to_open(file, source.error())};
    }
    std::string failure;
    std::error_code ignored; // then the progress has no percentage
    const auto size = fs::file_size(file, ignored);
    progress& seen = progress::current();
    seen.begin("loading the snapshot", ignored ? 0 : static_cast<std::int64_t>(size));
    const auto read = [&](std::span<char> into) -> result<std::size_t, std::error_code> {
        auto count = (*source)->read(into);
        if (!count) {
            failure = count.error();
            return unexpected{std::make_error_code(std::errc::io_error)};
        }
        seen.advance(static_cast<std::int64_t>(*count));
        return *count;
    };
    store::snapshot_target target;
    target.directory = directory;
    const auto loaded = store::read_snapshot(read, target);
    if (!loaded) {
        return unexpected{verification_failure{
            fmt::format("{}: {}", file.string(), failure.empty() ? loaded.error().text : failure),
            loaded.error().code == store::store_errc::damaged}};
    }
    return {};
}

result<snapshot_facts, verification_failure> prove_checkpoint(const fs::path& directory) {
    progress::current().begin("verifying every node and the digest");
    const auto examined = examine_checkpoint(directory);
    if (!examined) {
        return unexpected{verification_failure{examined.error().text, false}};
    }
    if (!examined->later_version.empty()) {
        return unexpected{verification_failure{examined->later_version, false}};
    }
    if (!examined->damage.empty()) {
        return unexpected{verification_failure{examined->damage}};
    }
    auto row = replica::decode_history_row(examined->history_row);
    if (!row) {
        return unexpected{verification_failure{"the snapshot has no zxid"}};
    }
    return snapshot_facts{
        std::move(*row),
        digest_text(examined->digest_high, examined->digest_low),
        examined->node_count,
        examined->keys.key_count};
}

result<snapshot_facts, verification_failure>
prove_snapshot(const fs::path& file, const fs::path& scratch) {
    std::error_code ignored;
    fs::remove_all(scratch, ignored);
    const auto loaded = load_snapshot(file, scratch);
    auto facts = loaded ? prove_checkpoint(scratch)
                        : result<snapshot_facts, verification_failure>{unexpected{loaded.error()}};
    fs::remove_all(scratch, ignored);
    if (loaded && !facts) {
        return unexpected{verification_failure{
            fmt::format("{}: {}", file.string(), facts.error().text), facts.error().is_damage}};
    }
    return facts;
}

} // namespace conclave::maintenance
