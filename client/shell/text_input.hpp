/// Text files as they are read: in any encoding that they are marked with, piece by piece.
#pragma once

#include "client/shell/failure.hpp"

#include <conclave/text_encoding.hpp>

#include <cstdint>
#include <istream>
#include <optional>
#include <streambuf>
#include <string>
#include <string_view>

namespace conclave::shell {

/// A place in a text, both counted from 1; columns in characters.
struct text_place {
    std::size_t line = 1;
    std::size_t column = 1;
};

/// Gives the UTF-8 text of a stream, whatever byte-order mark it begins with, and knows where in
/// the text something stands. The text ends where it is damaged.
///
/// Offsets are bytes of the UTF-8 text, the mark not counted.
class text_input final : public std::streambuf {
public:
    /// @param from  must outlive this
    explicit text_input(std::istream& from) : from_(from) {}

    /// Of the next byte to be read.
    [[nodiscard]] std::uint64_t offset() const;

    /// The place of the character at `offset`, which is not before that of an earlier call and one
    /// of the last that were read: the last KiB is remembered.
    [[nodiscard]] text_place place(std::uint64_t offset);

    /// The text before `offset` and from it on, as far as it was read and is remembered.
    [[nodiscard]] std::string_view before(std::uint64_t offset) const;
    [[nodiscard]] std::string_view from(std::uint64_t offset) const;

    [[nodiscard]] const std::optional<text::encoding_error>& damage() const { return damage_; }

protected:
    int_type underflow() override;

private:
    [[nodiscard]] std::size_t index_of(std::uint64_t offset) const;

    std::istream& from_;
    text::utf8_converter converter_;
    std::string text_; ///< the last of what was read, and what comes next
    std::uint64_t text_offset_ = 0;
    text_place place_;               ///< of the character at `place_offset_`
    std::uint64_t place_offset_ = 0; ///< within `text_`
    std::optional<text::encoding_error> damage_;
    bool has_ended_ = false;
};

/// A small text file whole, such as a configuration or a token, with the line breaks of Unix. The
/// failure names it and says what is wrong.
[[nodiscard]] outcome<std::string> read_text_file(const std::string& name);

/// Removes the spaces at both ends, also the no-break spaces of text that was copied from a web
/// page.
[[nodiscard]] std::string_view without_spaces(std::string_view text);

/// The first line of a file that holds a single value, such as a password.
[[nodiscard]] std::string first_line(const std::string& text);

} // namespace conclave::shell
