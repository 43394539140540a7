/// TLS over one connected socket.
#pragma once

#include "server/system/tls/context.hpp"
#include "server/system/tls/revocations.hpp"

#include <conclave/types.hpp>

#include <optional>
#include <span>
#include <string>

namespace conclave::tls {

/// How far an operation on a socket that never blocks has come.
enum class progress {
    done,
    wants_read,  ///< to be tried again when the socket is readable
    wants_write, ///< to be tried again when the socket is writable
    ended,       ///< the other side sends nothing more
    failed,      ///< for good; `failure` says why
};

struct transfer {
    progress is{};
    std::size_t size{}; ///< octets; not 0 if and only if it is done
};

/// Speaks TLS on a socket that does not block. One thread at a time. The socket belongs to somebody
/// else and must be open whenever a method is called that may use it, and until `release_socket`
/// or the destructor: a revocation shuts it down from another thread.
///
/// The other side can make it hold a few records' worth of memory, and nothing while it is idle. It
/// cannot keep a call from returning: what a call takes from the socket is bounded.
class session {
public:
    enum class side { acceptor, dialer };

    /// A dialer sends `dialed_host` in its handshake, if that is a name.
    session(const context& shared, int descriptor, side own, const std::string& dialed_host = {});

    /// To be called until it is done, before anything else.
    [[nodiscard]] progress shake_hands();

    /// Fills `into` as far as octets are there.
    [[nodiscard]] transfer read_some(std::span<char> into);

    /// True if a further `read_some` may bring something although the socket is not readable.
    [[nodiscard]] bool holds_input() const { return holds_input_; }

    /// After `wants_read`: the beginning of a record has arrived.
    [[nodiscard]] bool awaits_rest_of_record() const;

    /// Sends the first octets of `from`. After `wants_...` the next call must offer the same octets
    /// again, and may offer more behind them.
    [[nodiscard]] transfer write_some(bytes_view from);

    /// Tells the other side that nothing more follows.
    [[nodiscard]] progress end_output();

    /// Call it before the socket is closed, unless the session is destroyed first.
    void release_socket() { entry_.reset(); }

    /// What went wrong, as a part of a sentence. Precondition: something has failed.
    [[nodiscard]] const std::string& failure() const { return failure_; }

    /// Who the other side has proved to be, as Java prints it; nothing if it has shown no
    /// certificate, and before the handshake is done. Any thread from then on.
    [[nodiscard]] const std::optional<bytes>& peer_subject() const { return peer_subject_; }

    /// See `tenant_in`; empty if there is no `peer_subject`. Any thread, as that.
    [[nodiscard]] const bytes& peer_tenant() const { return peer_tenant_; }

    /// The common name in the certificate of the other side, in UTF-8; empty if there is none.
    [[nodiscard]] bytes peer_common_name() const;

    /// Whether the certificate of the other side is for that host, which is a name or an address.
    [[nodiscard]] bool is_peer_named(const std::string& host) const;

    /// Whether the other side has a certificate without alternative names.
    [[nodiscard]] bool is_peer_nameless() const;

private:
    progress outcome_of(int returned);
    [[nodiscard]] bool has_failed();

    ssl_pointer native_;
    int descriptor_;
    bool has_go_rules_;
    bool may_ignore_certificate_;
    std::string listener_;
    revocations* revoked_;
    std::optional<revocations::entry> entry_; ///< while the other side has a certificate
    std::optional<bytes> peer_subject_;
    bytes peer_tenant_;
    std::string failure_;
    bool holds_input_ = false;
};

} // namespace conclave::tls
