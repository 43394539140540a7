/// The reason why the program does not start, with etcd's exit code for it.
#pragma once

#include <fmt/format.h>

#include <stdexcept>
#include <string>
#include <utility>

namespace conclave::as_etcd {

inline constexpr int exit_refused = 1;
inline constexpr int exit_bad_flag = 2; ///< an unknown flag, or a value that cannot be parsed

class start_failure : public std::runtime_error {
public:
    start_failure(int exit_code, const std::string& sentence)
        : std::runtime_error(sentence), exit_code_(exit_code) {}

    [[nodiscard]] int exit_code() const { return exit_code_; }

private:
    int exit_code_;
};

template <class... Arguments>
[[noreturn]] void refuse_start(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    throw start_failure{exit_refused, fmt::format(format, std::forward<Arguments>(arguments)...)};
}

} // namespace conclave::as_etcd
