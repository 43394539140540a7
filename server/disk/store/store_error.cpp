#include "server/disk/store/store_error.hpp"

#include "server/disk/store/pages/checked_pages.hpp"
#include "server/disk/store/system/address_space.hpp"

#include <fmt/format.h>

#include <system_error>

namespace conclave::store {

std::string_view name(store_errc code) {
    switch (code) {
    case store_errc::disk_full:
        return "disk_full";
    case store_errc::map_full:
        return "map_full";
    case store_errc::in_use:
        return "in_use";
    case store_errc::stopped:
        return "stopped";
    case store_errc::exists:
        return "exists";
    case store_errc::damaged:
        return "damaged";
    case store_errc::newer_format:
        return "newer_format";
    case store_errc::io:
        return "io";
    }
    return "unknown";
}

unexpected<store_error> damaged(const std::filesystem::path& file, const char* what) {
    return unexpected{store_error{
        store_errc::damaged, fmt::format("checkpoint {} is damaged: {}", file.string(), what)}};
}

result<void, store_error>
catching_damage(const std::filesystem::path& file, function_ref<void()> work) {
    try {
        work();
        return {};
    } catch (const damaged_file& problem) {
        return unexpected{store_error{store_errc::damaged, problem.what()}};
    } catch (const rows::corrupt_state& problem) {
        return damaged(file, problem.what());
    } catch (const std::system_error& problem) {
        const bool lacks_memory = problem.code() == std::errc::not_enough_memory;
        return unexpected{store_error{
            store_errc::io, problem.what() + (lacks_memory ? address_space_advice() : "")}};
    }
}

} // namespace conclave::store
