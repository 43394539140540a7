#include "server/tools/from_zookeeper/takeover/connection.hpp"

#include "server/system/tls/dialing_keys.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <sys/socket.h>

namespace conclave::takeover {

connection::connection(fence::descriptor socket, const std::stop_token& stop)
    : stream_(std::move(socket), std::chrono::seconds{5})
    , on_stop_(stop, [this] { ::shutdown(stream_.socket().get(), SHUT_RDWR); }) {}

void connection::fail(const std::string& reason) {
    if (problem_.empty()) {
        problem_ = reason;
    }
}

void connection::set_background_work(std::function<void()> work) {
    const auto step = [this, work = std::move(work)] {
        if (!is_sending_) { // the work itself may send
            work();
        }
        if (!problem_.empty()) {
            throw remote::stream_failure{remote::stream_failure::kind::silent, problem_};
        }
    };
    stream_.set_background_work(step, std::chrono::milliseconds{2});
}

void connection::attempt(function_ref<void()> step) {
    using kind = remote::stream_failure::kind;
    try {
        if (problem_.empty()) {
            step();
        }
    } catch (const remote::stream_failure& failed) {
        // TLS reports a connection that was cut off as a failure.
        is_closed_by_peer_ = problem_.empty() && stream_.socket().await(POLLRDHUP, {});
        const bool is_of_tls = failed.which() == kind::no_tls || failed.which() == kind::untrusted;
        fail((is_of_tls ? "TLS failed: " : "") + std::string{failed.what()});
    }
}

result<std::size_t, std::string> connection::read(std::span<char> into) {
    std::size_t size = 0;
    attempt([&] {
        size = stream_.read(into);
        is_closed_by_peer_ = size == 0;
    });
    if (size == 0) {
        fail("the server closed the connection");
        return unexpected{problem_};
    }
    return size;
}

/// A write that fails leaves the error to the reads, which first deliver what has arrived: that may
/// be the last transactions of a leader.
void connection::send(bytes_view data) {
    is_sending_ = true;
    try {
        if (can_send_ && problem_.empty()) {
            stream_.send(data);
        }
    } catch (const remote::stream_failure& failed) {
        can_send_ = false;
        if (failed.which() == remote::stream_failure::kind::silent) {
            fail(failed.what());
        }
    }
    is_sending_ = false;
}

bool connection::await_end(std::chrono::milliseconds time) {
    bool has_ended = true;
    attempt([&] { has_ended = stream_.try_receive(time) == bytes_view{}; });
    return has_ended;
}

void connection::secure(const credentials& own, const std::string& host) {
    if (own.keys == nullptr) {
        return;
    }
    const bool may_be_sent = host.find('_') == std::string::npos; // Java refuses such a name
    attempt([&] {
        X509* const certificate = stream_.shake_hands(
            own.keys->for_next_connection()->native(), may_be_sent ? host : "", {}
        );
        if (own.verifies_host_name && !tls::is_for_host(certificate, host)) {
            fail(fmt::format("TLS failed: the certificate of the server is not for {}", host));
        }
    });
}

/// Both sides send their tokens after a magic number and a status.
void connection::log_in(const credentials& own, const std::string& host) {
    constexpr std::int64_t magic = 0x5f2435013501edcc;
    constexpr std::int32_t in_progress = 0;
    if (!own.begin_login || !problem_.empty()) {
        return;
    }
    const std::unique_ptr<sasl::exchange> login = own.begin_login(host);
    auto step = login->next({});
    if (!step) {
        return fail(fmt::format("cannot log in as {}: {}", own.user, step.error()));
    }
    while (step && !step->is_complete && in_.ok()) {
        bytes packet;
        jute::writer{packet}(magic, in_progress, step->token.value_or(bytes{}));
        send(packet);
        if (in_.number<std::int64_t>() != magic || in_.number<std::int32_t>() < 0) {
            break;
        }
        step = login->next(in_.buffer().value_or(bytes_view{}));
    }
    if (!step || !step->is_complete) {
        problem_ = fmt::format("the server did not accept the SASL login of {}", own.user);
    }
}

} // namespace conclave::takeover
