/// Text files as they are read: in any encoding that they are marked with, piece by piece.
#pragma once

#include "client/shell/failure.hpp"

#include <conclave/text_encoding.hpp>

#include <istream>
#include <optional>
#include <streambuf>
#include <string>

namespace conclave::shell {

/// Gives the UTF-8 text of a stream, whatever byte-order mark it begins with. The text ends where
/// it is damaged.
class text_input final : public std::streambuf {
public:
    /// @param from  must outlive this
    explicit text_input(std::istream& from) : from_(from) {}

    /// Of the next byte to be read, from 1.
    [[nodiscard]] std::size_t line() const;

    [[nodiscard]] const std::optional<text::encoding_error>& damage() const { return damage_; }

protected:
    int_type underflow() override;

private:
    std::istream& from_;
    text::utf8_converter converter_;
    std::string text_;
    std::size_t first_line_ = 1; ///< of `text_`
    std::optional<text::encoding_error> damage_;
    bool has_ended_ = false;
};

/// A small text file whole, such as a configuration or a token, with the line breaks of Unix. The
/// failure names it and says what is wrong.
[[nodiscard]] outcome<std::string> read_text_file(const std::string& name);

/// The same, with spaces in place of the no-break spaces of text that was copied from a web page.
[[nodiscard]] outcome<std::string> read_settings_file(const std::string& name);

/// The first line of a file that holds a single value, such as a password.
[[nodiscard]] std::string first_line(const std::string& text);

} // namespace conclave::shell
