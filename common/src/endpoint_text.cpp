#include "conclave/endpoint_text.hpp"

#include "conclave/text.hpp"

namespace conclave {

result<endpoint, std::string> parse_endpoint(std::string_view text, std::uint16_t default_port) {
    const std::size_t colon = text.ends_with(']') ? std::string_view::npos : text.rfind(':');
    auto host = text::parse_host(text.substr(0, colon));
    const text::parsed<std::uint16_t> port =
        colon == std::string_view::npos ? default_port : text::parse_port(text.substr(colon + 1));
    if (!host || !port) {
        return unexpected{host ? port.error() : host.error()};
    }
    return endpoint{std::move(*host), *port};
}

result<std::vector<endpoint>, std::string>
parse_endpoints(std::string_view text, std::uint16_t default_port) {
    std::vector<endpoint> found;
    for (const std::string& each : text::parse_words(text)) {
        auto address = parse_endpoint(each, default_port);
        if (!address) {
            return unexpected{address.error() + "; expected HOST[:PORT], separated by commas"};
        }
        found.push_back(std::move(*address));
    }
    return found;
}

} // namespace conclave
