#include "client/shell/screen.hpp"

#include <conclave/control_characters.hpp>

#include <cstdio>
#include <sys/ioctl.h>
#include <unistd.h>
#include <utility>

namespace conclave::shell {

namespace {

constexpr std::size_t held_size_max = std::size_t{4} << 20U;

void put(std::string_view text, std::FILE* to) {
    std::fwrite(text.data(), 1, text.size(), to);
}

/// JSON allows U+007F to U+009F, U+2028 and U+2029 in its strings, and terminals act on them.
std::string json_for_terminal(std::string_view line) {
    return line.empty() ? "" : text::with_unicode_escapes(line.substr(0, line.size() - 1)) + '\n';
}

/// Keeps what the shell itself uses for layout and colours.
std::string text_for_terminal(std::string_view lines) {
    return text::with_byte_escapes(lines, "\t\n\x1b");
}

bool is_raw(const any_answer& told) {
    const auto* const node = std::get_if<answer::node_value>(&told);
    return node != nullptr && node->form == answer::data_form::raw;
}

written rendered(const any_answer& told, look chosen, const page& on) {
    const bool is_terminal = on.width > 0;
    switch (chosen) {
    case look::zkcli:
        return render_as_zkcli(told);
    case look::json:
        return {is_terminal ? json_for_terminal(render_as_json(told)) : render_as_json(told), {}};
    case look::text:
        break;
    }
    std::string lines = render_as_text(told, on);
    return {is_terminal && !is_raw(told) ? text_for_terminal(lines) : std::move(lines), {}};
}

} // namespace

std::size_t columns_of_terminal() {
    constexpr std::size_t usual_width = 80;
    winsize size{};
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col
                                                                           : usual_width;
}

void screen::write(const written& text) {
    if (!text.errors.empty()) {
        std::fflush(stdout);
        put(text.errors, stderr);
    }
    if (!is_collecting_) {
        return put(text.output, stdout);
    }
    collected_ += text.output;
    if (collected_.size() > held_size_max) {
        print_text(take_collected());
    }
}

std::string screen::take_collected() {
    is_collecting_ = false;
    return std::exchange(collected_, {});
}

void screen::print_text(std::string_view text) {
    put(text, stdout);
}

void screen::print(const any_answer& told) {
    show_progress({});
    write(rendered(told, look_, page_));
}

void screen::complain(const failure& what) {
    if (what.text.empty() && !what.error) {
        return; // a program that was run has said itself what went wrong
    }
    show_progress({});
    std::fflush(stdout);
    switch (look_) {
    case look::zkcli:
        put(describe_as_zkcli(what) + '\n', stderr);
        break;
    case look::json:
        put(json_for_terminal(describe_as_json(what)), stderr);
        break;
    case look::text:
        put(error_style_.paint(describe(what), emphasis::bad) + '\n', stderr);
        break;
    }
}

void screen::remark(std::string_view sentence) {
    show_progress({});
    std::fflush(stdout);
    put(std::string{sentence} + '\n', stderr);
}

void screen::show_progress(std::string_view sentence) {
    if (sentence.empty() && !shows_progress_) {
        return;
    }
    if (look_ == look::text && isatty(STDERR_FILENO) == 1) {
        put("\r\033[K" + std::string{sentence}, stderr);
        shows_progress_ = !sentence.empty();
    }
}

void screen::interject(const any_answer& told) {
    const written text = rendered(told, look_, page_);
    interject_text(text.output);
}

void screen::interject_text(std::string_view text) {
    if (is_held_) {
        if (held_.size() + text.size() > held_size_max) {
            held_ = "(earlier events were omitted)\n";
        }
        held_ += text;
        return;
    }
    show_progress({});
    if (hide_line_) {
        hide_line_();
    }
    put(text, stdout);
    std::fflush(stdout);
    if (show_line_) {
        show_line_();
    }
}

void screen::refresh_line() {
    if (hide_line_ && show_line_ && !is_held_) {
        hide_line_();
        show_line_();
    }
}

void screen::set_line(std::function<void()> hide, std::function<void()> show) {
    hide_line_ = std::move(hide);
    show_line_ = std::move(show);
}

void screen::release() {
    is_held_ = false;
    if (!held_.empty()) {
        interject_text(std::exchange(held_, {}));
    }
}

void screen::flush() {
    show_progress({});
    std::fflush(stdout);
}

bool screen::is_sound() const {
    return std::ferror(stdout) == 0;
}

} // namespace conclave::shell
