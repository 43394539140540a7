#include "client/shell/word_probe.hpp"

#include "client/src/stream.hpp"

#include <conclave/text.hpp>

#include <boost/asio/buffer.hpp>
#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/error.hpp>

#include <algorithm>
#include <array>
#include <memory>
#include <sstream>

namespace conclave::shell {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr std::size_t answer_size_max = std::size_t{64} << 20U;
constexpr std::size_t read_size = std::size_t{16} << 10U;

/// One question to one server. Its handlers keep it alive; after `stop` they do nothing more.
class word_probe : public std::enable_shared_from_this<word_probe> {
public:
    word_probe(asio::io_context& context, std::string_view word, client::settings security)
        : resolver_(context), socket_(context), word_(word), security_(std::move(security)) {}

    void start(const client::server_address& server) {
        host_ = server.host;
        resolver_.async_resolve(
            server.host,
            std::to_string(server.port),
            [self = shared_from_this()](error_code failed, const auto& found) {
                self->on_resolved(failed, found);
            }
        );
    }

    void stop() {
        resolver_.cancel();
        error_code ignored; // it may not be open
        socket_.close(ignored);
        if (stream_) {
            stream_->close();
        }
    }

    [[nodiscard]] bool is_done() const { return is_done_; }

    [[nodiscard]] word_answer result() const {
        return {
            is_done_ ? failed_ : std::make_error_code(std::errc::timed_out),
            is_done_ ? text_ : std::string{},
            is_this_machine_,
            addresses_,
            stream_ != nullptr,
            security_.tls != nullptr};
    }

private:
    void on_resolved(error_code failed, const asio::ip::tcp::resolver::results_type& found) {
        if (failed) {
            return finish(failed);
        }
        for (const auto& each : found) {
            std::ostringstream address;
            address << each.endpoint();
            addresses_.push_back(address.str());
        }
        asio::async_connect(
            socket_,
            found,
            [self = shared_from_this()](error_code refused, const auto&) {
                self->on_connected(refused);
            }
        );
    }

    void on_connected(error_code failed) {
        if (failed) {
            return finish(failed);
        }
        error_code unknown; // then it counts as another machine
        const auto here = socket_.local_endpoint(unknown).address();
        is_this_machine_ = !unknown && here == socket_.remote_endpoint(unknown).address();
        stream_ = client::make_stream(std::move(socket_), security_, host_);
        if (!stream_) {
            return finish(asio::error::invalid_argument);
        }
        stream_->async_open([self = shared_from_this()](error_code refused) {
            self->on_opened(refused);
        });
    }

    void on_opened(error_code failed) {
        if (failed) {
            return finish(failed);
        }
        // A server may refuse a certificate after the handshake. Only a read reports its reason.
        stream_->async_write(
            asio::buffer(word_),
            [self = shared_from_this()](error_code, std::size_t) { self->read(); }
        );
    }

    void read() {
        stream_->async_read_some(
            asio::buffer(piece_),
            [self = shared_from_this()](error_code ended, std::size_t size) {
                self->on_read(ended, size);
            }
        );
    }

    void on_read(error_code ended, std::size_t size) {
        text_.append(piece_.data(), size);
        if (ended == asio::error::eof || ended == asio::ssl::error::stream_truncated) {
            finish({});
        } else if (ended) {
            finish(ended);
        } else if (text_.size() >= answer_size_max) {
            finish(asio::error::message_size);
        } else {
            read();
        }
    }

    void finish(error_code failed) {
        failed_ = failed;
        is_done_ = true;
    }

    asio::ip::tcp::resolver resolver_;
    asio::ip::tcp::socket socket_;
    std::unique_ptr<client::stream> stream_; ///< takes the socket once it is connected
    std::string word_;
    client::settings security_;
    std::string host_;
    std::array<char, read_size> piece_{};
    std::string text_;
    bool is_this_machine_ = false;
    std::vector<std::string> addresses_;
    std::error_code failed_;
    bool is_done_ = false;
};

} // namespace

std::vector<word_answer> ask_servers(
    event_loop& loop,
    const std::vector<client::server_address>& servers,
    std::string_view word,
    std::chrono::milliseconds limit,
    const client::settings& security
) {
    std::vector<std::shared_ptr<word_probe>> probes;
    for (const client::server_address& server : servers) {
        probes.push_back(std::make_shared<word_probe>(loop.context(), word, security));
        probes.back()->start(server);
    }
    const auto end = loop.run_for(limit, [&] {
        return std::all_of(probes.begin(), probes.end(), [](const auto& each) {
            return each->is_done();
        });
    });
    std::vector<word_answer> answers;
    for (const auto& probe : probes) {
        answers.push_back(probe->result());
        if (!probe->is_done() && end == wait_end::interrupted) {
            answers.back().failed = std::make_error_code(std::errc::interrupted);
        }
        probe->stop();
    }
    return answers;
}

std::vector<word_answer> ask_client_ports(
    shell& in,
    const std::vector<client::server_address>& servers,
    std::string_view word,
    std::chrono::milliseconds limit
) {
    auto answers = ask_servers(in.loop(), servers, word, limit, in.chosen().session);
    for (std::size_t at = 0; at < servers.size(); ++at) {
        const word_answer& first = answers[at];
        const bool is_refused = first.failed && first.failed != std::errc::timed_out &&
                                first.failed != std::errc::interrupted;
        if (!first.is_encrypted || !first.is_connected || !is_refused) {
            continue;
        }
        word_answer second = ask_servers(in.loop(), {servers[at]}, word, limit).front();
        // A port for TLS sends no lines, and the first error tells more about it.
        if (!second.failed && second.text.ends_with('\n')) {
            answers[at] = std::move(second);
        }
    }
    return answers;
}

std::string line_value(std::string_view text, std::string_view name) {
    for (const std::string_view line : text::split(text, '\n')) {
        if (line.starts_with(name) && line.substr(name.size()).starts_with(": ")) {
            return std::string{line.substr(name.size() + 2)};
        }
    }
    return {};
}

} // namespace conclave::shell
