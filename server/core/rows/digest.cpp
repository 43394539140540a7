#include "server/core/rows/digest.hpp"

namespace conclave::rows {

digest& digest::operator+=(const digest& other) {
    low += other.low;
    high += other.high + (low < other.low ? 1 : 0);
    return *this;
}

digest& digest::operator-=(const digest& other) {
    high -= other.high + (low < other.low ? 1 : 0);
    low -= other.low;
    return *this;
}

} // namespace conclave::rows
