/// Owns a file descriptor.
#pragma once

#include <unistd.h>
#include <utility>

namespace conclave::migration {

class descriptor {
public:
    /// Takes the result of a system call, which is negative if that has failed.
    explicit descriptor(int number = -1) : number_(number) {}

    descriptor(descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}

    descriptor& operator=(descriptor&& other) noexcept {
        std::swap(number_, other.number_);
        return *this;
    }

    ~descriptor() {
        if (is_open()) {
            ::close(number_);
        }
    }

    [[nodiscard]] bool is_open() const { return number_ >= 0; }

    [[nodiscard]] int number() const { return number_; }

private:
    int number_;
};

} // namespace conclave::migration
