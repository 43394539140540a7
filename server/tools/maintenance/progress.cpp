#include "server/tools/maintenance/progress.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::maintenance {

namespace {

std::string amount(std::int64_t count, progress::unit counted) {
    constexpr std::int64_t mebibyte = 1 << 20;
    return counted == progress::unit::bytes
               ? fmt::format("{} MiB", fmt::group_digits(count / mebibyte))
               : fmt::format("{}", fmt::group_digits(count));
}

std::string_view noun(progress::unit counted) {
    switch (counted) {
    case progress::unit::bytes:
        return "";
    case progress::unit::transactions:
        return " transactions";
    case progress::unit::nodes:
        return " nodes";
    }
    return "";
}

} // namespace

progress& progress::current() {
    static progress instance;
    return instance;
}

void progress::begin(const char* name, std::int64_t total, unit counted) noexcept {
    total_ = 0; // a reader in between shows no percentage
    done_ = 0;
    counted_ = counted;
    began_ = std::chrono::steady_clock::now();
    name_ = name;
    total_ = total;
}

std::string progress::describe() const {
    const std::int64_t done = done_;
    const std::int64_t total = total_;
    const unit counted = counted_;
    const std::int64_t elapsed_s =
        (std::chrono::steady_clock::now() - began_.load()) / std::chrono::seconds{1};
    std::string line = fmt::format("{}: ", name());
    if (total <= 0) {
        return line + (done > 0 ? amount(done, counted) + std::string{noun(counted)} + ", " : "") +
               fmt::format("{} s", elapsed_s);
    }
    const std::int64_t percent = std::min<std::int64_t>(100, done * 100 / total);
    line += fmt::format(
        "{} of {}{}, {} %", amount(done, counted), amount(total, counted), noun(counted), percent
    );
    if (percent > 0 && elapsed_s > 0) {
        line += fmt::format(", {} s left", elapsed_s * (100 - percent) / percent);
    }
    return line;
}

} // namespace conclave::maintenance
