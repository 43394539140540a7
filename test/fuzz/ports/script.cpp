#include "test/fuzz/ports/script.hpp"

#include "server/core/etcd/kv/messages/wire.hpp"

#include <conclave/checksum.hpp>
#include <conclave/jute.hpp>

#include <algorithm>
#include <array>
#include <random>
#include <string>

namespace conclave::fuzz {

namespace {

constexpr std::size_t work_max = std::size_t{64} << 10U; ///< bytes and marks
constexpr std::size_t step_count_max = 32;
constexpr std::size_t connection_count_max = 8;
constexpr int depth_max = 32;
constexpr bytes_view digits = "0123456789";

bytes four_bytes(std::size_t value) {
    bytes written;
    jute::writer{written}(static_cast<std::uint32_t>(value));
    return written;
}

/// The bytes that a mark of that kind puts before its content.
bytes prefix_of(char kind, bytes_view content) {
    constexpr std::size_t h2_head_rest_size = 6;
    bytes prefix;
    switch (kind) {
    case 'i':
        return four_bytes(content.size());
    case 'v':
        protozero::add_varint_to_buffer(&prefix, content.size());
        return prefix;
    case 'b':
        return "Content-Length: " + std::to_string(content.size()) + "\r\n\r\n";
    case 'f':
        return four_bytes(content.size() - std::min(content.size(), h2_head_rest_size)).substr(1);
    case 'p':
        return four_bytes(sizeof(std::uint32_t) + content.size()) + four_bytes(crc32c(content));
    default:
        return prefix;
    }
}

class script_reader {
public:
    std::vector<script_step> read(bytes_view rest) {
        std::vector<script_step> steps{{true, {}}};
        std::size_t connection_count = 1;
        while (!rest.empty()) {
            const bool connects =
                rest.starts_with("<<n>>") && ++connection_count <= connection_count_max;
            if ((connects || rest.starts_with("<<.>>")) && steps.size() < step_count_max) {
                steps.push_back({connects, {}});
            }
            append_item(rest, steps.back().data, 0, 0);
        }
        return steps;
    }

private:
    /// Takes one byte or one whole mark from `rest`.
    void append_item(bytes_view& rest, bytes& to, std::size_t repetition, int depth) {
        ++work_;
        if (!rest.starts_with("<<") || rest.size() == 2 || depth == depth_max) {
            to += rest.front();
            return rest.remove_prefix(1);
        }
        const char kind = rest[2];
        rest.remove_prefix(3);
        if (kind >= '0' && kind <= '9') {
            return append_repeated(rest, to, kind - '0', depth + 1);
        }
        bytes content;
        append_content(rest, content, repetition, depth + 1);
        to += kind == '#' ? std::to_string(repetition) : prefix_of(kind, content);
        to += content;
    }

    void append_content(bytes_view& rest, bytes& to, std::size_t repetition, int depth) {
        while (!rest.empty() && !rest.starts_with(">>")) {
            append_item(rest, to, repetition, depth);
        }
        rest.remove_prefix(std::min<std::size_t>(rest.size(), 2));
    }

    void append_repeated(bytes_view& rest, bytes& to, int exponent, int depth) {
        std::size_t count = 1;
        while (exponent-- > 0) {
            count *= 3;
        }
        const bytes_view start = rest;
        std::size_t repetition = 0;
        do {
            rest = start;
            append_content(rest, to, repetition, depth);
        } while (++repetition < count && ++work_ < work_max);
    }

    std::size_t work_ = 0;
};

/// The beginnings of the runs of digits in `input`: the counts of marks, or all others.
std::vector<std::size_t> find_numbers(bytes_view input, bool of_marks) {
    std::vector<std::size_t> found;
    for (std::size_t at = input.find_first_of(digits); at != bytes_view::npos;
         at = input.find_first_of(digits, input.find_first_not_of(digits, at))) {
        if (input.substr(0, at).ends_with("<<") == of_marks) {
            found.push_back(at);
        }
    }
    return found;
}

/// Makes a repetition large or a number extreme. Coverage does not lead a fuzzer to either, and
/// changes of single bytes seldom do. @return false if this mutation is left to the fuzzer
bool exaggerate(bytes& input, unsigned seed) {
    constexpr std::array<bytes_view, 8> extremes{
        "0",
        "-1",
        "2147483648",
        "9223372036854775807",
        "18446744073709551616",
        "0.5",
        "1e-999",
        "1e999"};
    std::mt19937 random{seed};
    const auto choice = random() % 64; // large inputs are slow, so they are rare
    const bool of_marks = choice == 0;
    const std::vector<std::size_t> places = find_numbers(input, of_marks);
    if (choice > 4 || places.empty()) {
        return false;
    }
    const std::size_t at = places[random() % places.size()];
    if (of_marks) {
        input[at] = '9';
    } else {
        const std::size_t size = input.find_first_not_of(digits, at) - at;
        input.replace(at, size, extremes.at(random() % extremes.size()));
    }
    return true;
}

} // namespace

std::vector<script_step> read_script(bytes_view input) {
    return script_reader{}.read(input);
}

} // namespace conclave::fuzz

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer defines this name
extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t size_max);

extern "C" std::size_t
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size, std::size_t size_max, unsigned seed) {
    conclave::bytes input{reinterpret_cast<const char*>(data), size};
    if (!conclave::fuzz::exaggerate(input, seed) || input.size() > size_max) {
        return LLVMFuzzerMutate(data, size, size_max);
    }
    return input.copy(reinterpret_cast<char*>(data), size_max);
}
