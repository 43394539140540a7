#include "server/ports/net/peers/member_inquiry.hpp"

#include "server/ports/net/peers/peer_frame.hpp"
#include "server/ports/net/sockets/name_lookup.hpp"
#include "server/ports/net/sockets/unix_socket.hpp"

#include <boost/asio/connect.hpp>

#include <array>
#include <memory>
#include <utility>

namespace conclave::net {

namespace {

/// Far above the lines of 255 members.
constexpr std::size_t roster_size_max = std::size_t{4} << 20U;

/// One connection. Its handlers keep it alive.
class inquiry final : public std::enable_shared_from_this<inquiry> {
public:
    inquiry(asio::io_context& context, peer_endpoint at, const peer_stream_factory& make_stream)
        : at_(std::move(at)), make_stream_(make_stream), context_(context), socket_(context) {}

    void start() {
        if (!at_.socket_path.empty()) {
            const error_code failed = connect_to_path(socket_, at_.socket_path);
            return failed ? fail(failed) : secure();
        }
        lookup_.emplace(
            context_,
            at_.host,
            at_.port,
            tcp::resolver::flags{},
            [this](const error_code& failed, const name_lookup::results& all) {
                failed ? fail(failed) : connect(all);
            }
        );
    }

    [[nodiscard]] const inquiry_result& result() const { return result_; }

private:
    void connect(const tcp::resolver::results_type& all) {
        asio::async_connect(
            socket_,
            all,
            [self = shared_from_this()](error_code failed, const tcp::endpoint&) {
                failed ? self->fail(failed) : self->secure();
            }
        );
    }

    void secure() {
        stream_ = make_stream_(std::move(socket_));
        stream_->set_dialed(at_.host, at_.uses_tls);
        stream_->start(peer_side::dialer, [self = shared_from_this()](error_code failed) {
            failed ? self->fail(failed) : self->ask();
        });
    }

    void ask() {
        if (!stream_->may_be_at({at_.host})) {
            return end("its certificate is not for " + at_.host);
        }
        const auto payload = std::make_shared<const bytes>(encode(peer_message{peer_inquiry{}}));
        const peer_frame_head head = head_of({payload});
        unsent_ = bytes{head.begin(), head.end()} + *payload;
        write();
    }

    void write() {
        pieces_ = {asio::buffer(unsent_)};
        stream_->write_some(
            pieces_,
            [self = shared_from_this()](error_code failed, std::size_t size) {
                if (failed) {
                    return self->fail(failed);
                }
                self->unsent_.erase(0, size);
                self->unsent_.empty() ? self->read() : self->write();
            }
        );
    }

    void read() {
        stream_->read_some(
            asio::buffer(input_),
            [self = shared_from_this()](error_code failed, std::size_t size) {
                failed ? self->fail(failed) : self->take({self->input_.data(), size});
            }
        );
    }

    void take(bytes_view received) {
        result_.speaks_http = !reader_.is_within_frame() && received.starts_with("HTTP/");
        reader_.append(received);
        bytes_view payload;
        const peer_frame_reader::status found = reader_.next(payload);
        if (found == peer_frame_reader::status::need_more && !result_.speaks_http) {
            return read();
        }
        const std::optional<peer_message> answer =
            found == peer_frame_reader::status::frame ? decode_peer_message(payload) : std::nullopt;
        if (const auto* roster = answer ? std::get_if<peer_roster>(&*answer) : nullptr) {
            result_.roster = *roster;
            return end({});
        }
        end("it does not speak the protocol between members");
    }

    void fail(const error_code& reason) {
        const std::optional<std::string> of_tls = stream_ ? stream_->failure() : std::nullopt;
        end(of_tls ? "TLS: " + *of_tls : reason.message());
    }

    void end(std::string failure) {
        result_.failure = std::move(failure);
        if (stream_) {
            stream_->close(false);
        }
    }

    const peer_endpoint at_;
    const peer_stream_factory& make_stream_;
    asio::io_context& context_;
    std::optional<name_lookup> lookup_;
    tcp_socket socket_; ///< until it is connected
    std::unique_ptr<peer_stream> stream_;
    bytes unsent_;
    std::vector<asio::const_buffer> pieces_;
    std::array<char, 4096> input_{};
    peer_frame_reader reader_{roster_size_max};
    inquiry_result result_;
};

} // namespace

std::vector<inquiry_result> ask_for_members(
    asio::io_context& context,
    const std::vector<peer_endpoint>& addresses,
    const peer_stream_factory& make_stream,
    std::chrono::milliseconds limit
) {
    std::vector<std::shared_ptr<inquiry>> all;
    all.reserve(addresses.size());
    for (const peer_endpoint& each : addresses) {
        all.emplace_back(std::make_shared<inquiry>(context, each, make_stream))->start();
    }
    context.run_for(limit);
    std::vector<inquiry_result> results;
    results.reserve(all.size());
    for (const std::shared_ptr<inquiry>& each : all) {
        results.push_back(each->result());
    }
    return results;
}

} // namespace conclave::net
