#include "conclave/client/tls.hpp"

#include <conclave/text_encoding.hpp>

#include <boost/asio/buffer.hpp>
#include <boost/system/error_code.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <optional>
#include <stdexcept>

namespace conclave::client {

namespace {

namespace ssl = boost::asio::ssl;

void check(const boost::system::error_code& failed, const std::string& file) {
    if (failed) {
        throw std::runtime_error{fmt::format("cannot use {} for TLS: {}", file, failed.message())};
    }
}

/// The text of a file that begins with a byte-order mark, as Windows may save it, or has only CR as
/// line end: OpenSSL does not read that. Nothing for all other files, which it reads itself.
std::optional<bytes> read_marked_text(const std::string& file) {
    std::ifstream from{file, std::ios::binary};
    const bytes content{std::istreambuf_iterator<char>{from}, {}};
    auto text = text::to_utf8(content);
    if (!text) {
        throw std::runtime_error{
            fmt::format("cannot use {} for TLS: it {}", file, to_string(text.error()))};
    }
    if (text->find('\n') == bytes::npos) {
        std::replace(text->begin(), text->end(), '\r', '\n');
    }
    return *text == content ? std::nullopt : std::optional{*std::move(text)};
}

void trust(ssl::context& context, const std::string& file) {
    boost::system::error_code failed;
    if (const auto text = read_marked_text(file)) {
        context.add_certificate_authority(boost::asio::buffer(*text), failed);
    } else {
        context.load_verify_file(file, failed);
    }
    check(failed, file);
}

void use_certificate(ssl::context& context, const std::string& file) {
    boost::system::error_code failed;
    if (const auto text = read_marked_text(file)) {
        context.use_certificate_chain(boost::asio::buffer(*text), failed);
    } else {
        context.use_certificate_chain_file(file, failed);
    }
    check(failed, file);
}

void use_private_key(ssl::context& context, const std::string& file) {
    boost::system::error_code failed;
    if (const auto text = read_marked_text(file)) {
        context.use_private_key(boost::asio::buffer(*text), ssl::context::pem, failed);
    } else {
        context.use_private_key_file(file, ssl::context::pem, failed);
    }
    check(failed, file);
}

} // namespace

std::shared_ptr<ssl::context> make_tls_context(const tls_files& files) {
    auto made = std::make_shared<ssl::context>(ssl::context::tls_client);
    made->set_options(
        ssl::context::default_workarounds | ssl::context::no_tlsv1 | ssl::context::no_tlsv1_1
    );
    made->set_verify_mode(ssl::verify_peer);
    if (files.trusted.empty()) {
        boost::system::error_code failed;
        made->set_default_verify_paths(failed);
        check(failed, "the certificates of the system");
    } else {
        trust(*made, files.trusted);
    }
    if (!files.private_key_password.empty()) {
        made->set_password_callback([password = files.private_key_password](
                                        std::size_t, ssl::context::password_purpose
                                    ) { return password; });
    }
    if (!files.certificate.empty()) {
        use_certificate(*made, files.certificate);
    }
    if (!files.private_key.empty()) {
        use_private_key(*made, files.private_key);
    }
    return made;
}

} // namespace conclave::client
