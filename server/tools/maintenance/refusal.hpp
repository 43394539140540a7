/// Ends a command that copies the data of another system and cannot continue.
#pragma once

#include <conclave/result.hpp>

#include <fmt/format.h>

#include <stdexcept>
#include <string>
#include <utility>

namespace conclave::maintenance {

/// Has a sentence for the operator. It ends the command; destructors remove what is incomplete.
class refusal : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

template <class Error = refusal, class... Arguments>
[[noreturn]] void refuse(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    throw Error{fmt::format(format, std::forward<Arguments>(arguments)...)};
}

/// @throws refusal with the error of `outcome`, if it has one
template <class Value>
Value or_refuse(result<Value, std::string> outcome) {
    if (!outcome) {
        throw refusal{outcome.error()};
    }
    if constexpr (!std::is_void_v<Value>) {
        return *std::move(outcome);
    }
}

} // namespace conclave::maintenance
