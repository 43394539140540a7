/// Converts text files to UTF-8. The encoding is detected by the byte-order mark, which Windows
/// editors write when they save a file as "Unicode".
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "conclave/result.hpp"
#include "conclave/types.hpp"

namespace conclave::text {

/// The first position at which a text does not match its byte-order mark.
struct encoding_error {
    std::string_view encoding; ///< "UTF-16" or "UTF-32"
    std::uint64_t offset = 0;  ///< of the first invalid byte; 0 is that of the byte-order mark

    friend bool operator==(const encoding_error&, const encoding_error&) = default;
};

/// Returns the problem and its remedy, for a message that begins with the file name: "is marked as
/// UTF-16, but ...".
[[nodiscard]] std::string to_string(const encoding_error& error);

/// Converts the content of a text file from UTF-8, UTF-16 or UTF-32, in either byte order, to UTF-8
/// without a byte-order mark. A text without a mark is returned unchanged, even if it is not valid
/// UTF-8.
///
/// Fails if a UTF-16 or UTF-32 text ends within a character or contains an invalid one (such as a
/// lone surrogate).
[[nodiscard]] result<bytes, encoding_error> to_utf8(bytes_view content);

/// Does the same as `to_utf8` for a text that is read in pieces of any size. It buffers less than
/// one character between them.
class utf8_converter {
public:
    /// Converts the next piece and appends the result to `to`. On an error, `to` contains the text
    /// up to the invalid position, and the converter must not be used again.
    [[nodiscard]] result<void, encoding_error> convert(bytes_view piece, bytes& to);

    /// Appends the buffered rest of the text. Call it once, after the last piece.
    [[nodiscard]] result<void, encoding_error> finish(bytes& to);

private:
    struct encoding {
        bytes_view mark;
        const char* name; ///< for iconv; null: no conversion
    };

    static const encoding encodings[];

    /// Returns false while the next bytes could still complete a byte-order mark, or a longer one.
    bool recognize(bool is_whole);
    result<void, encoding_error> convert_units(bytes& to);
    [[nodiscard]] encoding_error damage() const;

    const encoding* encoding_ = nullptr; ///< null until the encoding is known
    bytes waiting_;                      ///< bytes that were read, but not converted yet
    std::uint64_t converted_size_ = 0;   ///< the offset of `waiting_` in the file
};

} // namespace conclave::text
