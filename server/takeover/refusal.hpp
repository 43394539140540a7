/// Ends a takeover that cannot continue. The old ensemble is not affected.
#pragma once

#include <conclave/result.hpp>

#include <fmt/format.h>

#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

namespace conclave::takeover {

/// Its message says what failed, why, and what to do.
class refusal : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

template <class... Arguments>
[[noreturn]] void refuse(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    throw refusal{fmt::format(format, std::forward<Arguments>(arguments)...)};
}

/// @throws refusal with the error of `outcome`, if it has one
template <class Value>
Value must(result<Value, std::string> outcome) {
    if (!outcome) {
        throw refusal{outcome.error()};
    }
    if constexpr (!std::is_void_v<Value>) {
        return std::move(*outcome);
    }
}

} // namespace conclave::takeover
