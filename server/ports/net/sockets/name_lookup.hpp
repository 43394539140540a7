/// Looks up a host name without a thread that others need.
#pragma once

#include "server/ports/net/sockets/asio.hpp"

#include <functional>
#include <memory>
#include <string>

namespace conclave::net {

/// The system's resolver cannot be interrupted, and Asio gives all names of a context one thread,
/// for which it waits at the end. So each look-up has a thread of its own, which nothing waits for.
///
/// It lives on the thread of its context. Its end cancels the handler, and not the thread.
class name_lookup {
public:
    using results = tcp::resolver::results_type;
    using handler = std::function<void(const error_code& failed, const results& found)>;

    /// `done` is called later on `context`, and may destroy this.
    name_lookup(
        asio::io_context& context,
        std::string host,
        std::uint16_t port,
        tcp::resolver::flags wanted,
        handler done
    );
    name_lookup(const name_lookup&) = delete;
    name_lookup& operator=(const name_lookup&) = delete;
    ~name_lookup();

private:
    struct shared_state;

    std::shared_ptr<shared_state> state_;
};

} // namespace conclave::net
