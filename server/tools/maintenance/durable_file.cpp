#include "server/tools/maintenance/durable_file.hpp"

#include "common/files/replacement.hpp"
#include "server/system/ownership/inherited_owner.hpp"

#include <fmt/format.h>

#include <fcntl.h>

namespace conclave::maintenance {

namespace fs = std::filesystem;

result<std::int64_t, std::string> write_durably(
    const fs::path& path,
    function_ref<result<void, std::string>(function_ref<bool(bytes_view)>)> fill
) {
    const auto create = [](const std::string& part) {
        return ownership::open_or_create(part, O_WRONLY | O_EXCL, 0600);
    };
    files::replacement file{path, ".part", create};
    const auto sink = [&](bytes_view octets) {
        return file.write(octets);
    };
    const auto filled = fill(sink);
    if (file.failure() || (filled && !file.commit())) {
        return unexpected{
            fmt::format("cannot write {}: {}", path.string(), file.failure().message())};
    }
    if (!filled) {
        return unexpected{filled.error()};
    }
    return file.size();
}

result<std::int64_t, std::string> write_text_durably(const fs::path& path, bytes_view content) {
    return write_durably(path, [&](function_ref<bool(bytes_view)> write) {
        write(content); // `write_durably` reports a failure
        return result<void, std::string>{};
    });
}

} // namespace conclave::maintenance
