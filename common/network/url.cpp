#include "common/network/url.hpp"

#include <conclave/text.hpp>

#include <boost/url/encode.hpp>
#include <boost/url/parse.hpp>
#include <boost/url/rfc/pchars.hpp>

namespace conclave {

namespace urls = boost::urls;

std::optional<http_origin> parse_origin(std::string_view text, std::uint16_t usual_port) {
    const bool has_scheme = text.find("://") != std::string_view::npos;
    std::string whole = (has_scheme ? "" : "http://") + std::string{text};
    // RFC 3986 has no zones, as in [fe80::1%eth0].
    const std::size_t zone_end = whole.find(']') == std::string::npos ? 0 : whole.find(']');
    const std::size_t zone_begin = std::min(whole.find('%'), zone_end);
    const std::string zone = whole.substr(zone_begin, zone_end - zone_begin);
    const auto url = urls::parse_uri(whole.erase(zone_begin, zone.size()));
    // Boost.URL 1.81 takes what follows the digits of a port for a path, and lets the number wrap.
    if (!url || url->has_userinfo() || !(url->encoded_path().empty() || url->is_path_absolute())) {
        return std::nullopt;
    }
    const bool is_encrypted = url->scheme_id() == urls::scheme::https;
    const auto host = text::parse_host(url->host());
    const auto port = url->has_port() ? text::parse_port(url->port()) : usual_port;
    if (!host || !port || *port == 0 || (!is_encrypted && url->scheme_id() != urls::scheme::http)) {
        return std::nullopt;
    }
    return http_origin{{*host + zone, *port}, is_encrypted};
}

result<bytes, bytes> percent_decoded(bytes_view text, bool plus_is_space) {
    const auto checked = urls::make_pct_string_view(text);
    if (!checked) {
        return unexpected{bytes{"invalid URL: % must be followed by two hexadecimal digits"}};
    }
    urls::encoding_opts options;
    options.space_as_plus = plus_is_space;
    return checked->decode(options);
}

bytes percent_encoded(bytes_view path) {
    static constexpr auto plain = urls::pchars + '/' - '+';
    return urls::encode(path, plain);
}

} // namespace conclave
