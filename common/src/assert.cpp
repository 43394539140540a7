#include "conclave/assert.hpp"

#include <conclave/assertion_sink.hpp>

#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>

namespace conclave {

namespace {

std::atomic<assertion_sink> current_assertion_sink{nullptr};

} // namespace

void set_assertion_sink(assertion_sink sink) noexcept {
    current_assertion_sink = sink;
}

void assertion_failed(const char* expression, const char* file, int line) noexcept {
    std::array<char, 4096> text{};
    std::snprintf(
        text.data(),
        text.size(),
        "conclave: broken invariant at %s:%d: %s\n",
        file,
        line,
        expression
    );
    if (const assertion_sink sink = current_assertion_sink) {
        sink(text.data());
    } else {
        std::fputs(text.data(), stderr);
    }
    std::abort();
}

} // namespace conclave
