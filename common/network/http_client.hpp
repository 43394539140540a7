/// The client's side of HTTP/1.1, without a socket: the shell and the tools bring their own.
#pragma once

#include <conclave/server_list.hpp>

#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace conclave {

struct http_call {
    std::string_view method;
    std::string target;
    std::vector<std::pair<std::string_view, std::string>> fields; ///< empty ones are left out
    bytes_view body{};
};

[[nodiscard]] bytes serialize(const http_call& call, const endpoint& to);

/// Reads one response, after any interim ones of a proxy. Boost.Beast stays in the .cpp file.
class response_reader {
public:
    response_reader();
    ~response_reader();
    response_reader(const response_reader&) = delete;
    response_reader& operator=(const response_reader&) = delete;

    /// Appends the part of the body in `input` to `body`. Empty input is the end of the connection.
    [[nodiscard]] std::error_code read(bytes_view input, bytes& body);

    [[nodiscard]] bool has_begun() const;
    [[nodiscard]] bool is_done() const;

    /// 0 until the head has arrived.
    [[nodiscard]] unsigned status() const;

    /// Empty if the head has no such field.
    [[nodiscard]] std::string field(std::string_view name) const;

private:
    class parser;
    std::unique_ptr<parser> parser_;
    bytes unread_;
};

} // namespace conclave
