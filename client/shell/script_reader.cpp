#include "client/shell/script_reader.hpp"

#include "client/shell/words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>
#include <sys/epoll.h>
#include <unistd.h>

namespace conclave::shell {

namespace {

constexpr std::size_t line_size_max = std::size_t{64} << 20U;

/// CR ends lines only in an input without LF, and not if it is part of a quoted value.
bool has_cr_line_ends(std::string_view input) {
    const std::string_view first = input.substr(0, input.find('\r'));
    return first.starts_with('#') || !has_open_quotation(first);
}

} // namespace

input_wait::input_wait(event_loop& loop, int descriptor)
    : loop_(loop), readable_(loop.context(), epoll_create1(EPOLL_CLOEXEC)) {
    epoll_event interest{};
    interest.events = EPOLLIN;
    const int added = epoll_ctl(readable_.native_handle(), EPOLL_CTL_ADD, descriptor, &interest);
    is_always_ready_ = added != 0;
}

bool input_wait::await() {
    if (is_always_ready_) {
        loop_.run_ready();
        return !loop_.is_interrupted();
    }
    const auto is_ready = std::make_shared<bool>(false);
    readable_.async_wait(
        boost::asio::posix::descriptor_base::wait_read,
        [is_ready](boost::system::error_code) { *is_ready = true; }
    );
    if (loop_.run_until([&] { return *is_ready; }) == wait_end::interrupted) {
        readable_.cancel();
        return false;
    }
    return true;
}

script_reader::script_reader(event_loop& loop) : input_(loop) {}

bool script_reader::read_more() {
    if (has_ended_ || buffer_.size() > line_size_max || !input_.await()) {
        return false;
    }
    constexpr std::size_t block_size = 65536;
    std::array<char, block_size> block{};
    const ssize_t count = read(STDIN_FILENO, block.data(), block.size());
    take({block.data(), static_cast<std::size_t>(std::max<ssize_t>(count, 0))});
    return !has_ended_;
}

/// An empty piece is the end.
void script_reader::take(std::string_view piece) {
    const auto converted =
        piece.empty() ? converter_.finish(buffer_) : converter_.convert(piece, buffer_);
    has_ended_ = piece.empty() || !converted;
    if (!converted) {
        damage_ = converted.error();
    }
}

std::optional<std::string> script_reader::next() {
    std::size_t searched = 0;
    std::size_t end = buffer_.find('\n');
    while (end == std::string::npos) {
        searched = buffer_.size();
        if (!read_more()) {
            break;
        }
        end = buffer_.find('\n', searched);
    }
    const bool is_whole = has_ended_ && !damage_;
    if (end == std::string::npos && is_whole && line_count_ == 0 && has_cr_line_ends(buffer_)) {
        std::replace(buffer_.begin(), buffer_.end(), '\r', '\n');
        end = buffer_.find('\n');
    }
    if (end == std::string::npos && (buffer_.empty() || !is_whole)) {
        return std::nullopt;
    }
    std::string line = buffer_.substr(0, end);
    buffer_.erase(0, end == std::string::npos ? end : end + 1);
    if (line.ends_with('\r')) {
        line.pop_back();
    }
    ++line_count_;
    return line;
}

std::optional<failure> script_reader::complaint() const {
    if (damage_) {
        return failure{
            exit_code::failed,
            fmt::format(
                "the input {}. The lines after line {} were not executed",
                to_string(*damage_),
                line_count_
            ),
            {},
            {}};
    }
    if (buffer_.size() <= line_size_max) {
        return std::nullopt;
    }
    return failure{
        exit_code::failed,
        fmt::format(
            "line {} of the input is longer than {} MiB: this line and the rest were not executed",
            line_count_ + 1,
            line_size_max >> 20U
        ),
        {},
        {}};
}

} // namespace conclave::shell
