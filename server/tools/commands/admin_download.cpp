#include "server/tools/commands/admin_download.hpp"

#include "server/tools/commands/socket_owner.hpp"
#include "server/tools/maintenance/progress.hpp"
#include "server/version.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <curl/curl.h>
#include <memory>
#include <string_view>

namespace conclave {

namespace {

constexpr std::size_t problem_size_max = std::size_t{64} << 10U;
constexpr long http_ok = 200;
constexpr long http_unauthorized = 401;

struct curl_deleter {
    void operator()(CURL* handle) const { ::curl_easy_cleanup(handle); }

    void operator()(curl_slist* list) const { ::curl_slist_free_all(list); }
};

std::string percent_decoded(const std::string& text) {
    int size = 0;
    const std::unique_ptr<char, decltype(&::curl_free)> decoded{
        ::curl_easy_unescape(nullptr, text.c_str(), static_cast<int>(text.size()), &size),
        &::curl_free};
    return decoded ? std::string{decoded.get(), static_cast<std::size_t>(size)} : std::string{};
}

/// One request and its response, on a connection of their own.
class exchange {
public:
    explicit exchange(const admin_address& from) : from_(from), handle_(::curl_easy_init()) {}

    result<download_outcome, download_failure>
    run(const std::string& target, function_ref<bool(bytes_view)> sink) {
        if (!handle_) {
            return unexpected{download_failure{"libcurl cannot be initialized: out of memory"}};
        }
        sink_ = &sink;
        set_request(target);
        set_tls();
        const CURLcode ended = ::curl_easy_perform(handle_.get());
        const bool is_stopped = ended == CURLE_WRITE_ERROR && is_stopped_;
        if (ended != CURLE_OK && !is_stopped) {
            return unexpected{failure(ended)};
        }
        outcome_.status = static_cast<unsigned>(status());
        if (outcome_.status != http_ok) {
            outcome_.problem = detail_of(problem_);
        }
        if (!outcome_.token_file.empty()) {
            find_answering_user();
        }
        return outcome_;
    }

private:
    template <class Value>
    void set(CURLoption which, Value value) {
        static_cast<void>(::curl_easy_setopt(handle_.get(), which, value)); // known to be supported
    }

    void set_request(const std::string& target) {
        const std::string url =
            (from_.is_secure ? "https://" : "http://") + to_string(from_) + target;
        const auto patience = static_cast<long>(from_.patience.count());
        set(CURLOPT_URL, url.c_str());
        set(CURLOPT_PROXY, ""); // the proxy of the environment is for the web
        set(CURLOPT_NOSIGNAL, 1L);
        set(CURLOPT_USERAGENT, (std::string{"conclaved/"} + program_version).c_str());
        set(CURLOPT_ERRORBUFFER, error_text_);
        set(CURLOPT_CONNECTTIMEOUT, patience);
        set(CURLOPT_LOW_SPEED_LIMIT, 1L); // bytes per second, so less means silence
        set(CURLOPT_LOW_SPEED_TIME, patience);
        set(CURLOPT_NOPROGRESS, 0L);
        set(CURLOPT_XFERINFOFUNCTION, &exchange::on_tick);
        set(CURLOPT_WRITEFUNCTION, &exchange::on_body);
        set(CURLOPT_WRITEDATA, this);
        set(CURLOPT_HEADERFUNCTION, &exchange::on_field);
        set(CURLOPT_HEADERDATA, this);
        if (!from_.authorization.empty()) {
            const std::string field = "Authorization: " + from_.authorization;
            fields_.reset(::curl_slist_append(nullptr, field.c_str()));
            set(CURLOPT_HTTPHEADER, fields_.get());
        }
    }

    void set_tls() {
        const download_keys& files = from_.keys;
        set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
        const char* const usual = std::getenv("SSL_CERT_FILE"); // as OpenSSL has it
        if (!files.trusted.empty() || usual != nullptr) {
            set(CURLOPT_CAINFO, files.trusted.empty() ? usual : files.trusted.c_str());
        }
        if (!files.certificate.empty()) {
            set(CURLOPT_SSLCERT, files.certificate.c_str());
            set(CURLOPT_SSLKEY,
                (files.private_key.empty() ? files.certificate : files.private_key).c_str());
        }
    }

    [[nodiscard]] long status() const {
        long found = 0;
        static_cast<void>(::curl_easy_getinfo(handle_.get(), CURLINFO_RESPONSE_CODE, &found));
        return found;
    }

    /// About once a second, also while nothing arrives. @return  not 0 to end the transfer
    static int on_tick(void*, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
        return maintenance::progress::current().is_interrupted() ? 1 : 0;
    }

    static std::size_t on_body(const char* data, std::size_t, std::size_t size, void* self) {
        return static_cast<exchange*>(self)->take_body({data, size}) ? size : 0;
    }

    static std::size_t on_field(const char* data, std::size_t, std::size_t size, void* self) {
        static_cast<exchange*>(self)->take_field({data, size});
        return size;
    }

    bool take_body(bytes_view part) {
        if (status() == http_ok) {
            is_stopped_ = !(*sink_)(part);
            return !is_stopped_;
        }
        problem_ += part.substr(0, problem_size_max - std::min(problem_size_max, problem_.size()));
        return true;
    }

    void take_field(std::string_view line) {
        line = line.substr(0, line.find_first_of("\r\n"));
        const std::size_t colon = std::min(line.find(':'), line.size());
        const std::string name = text::lower_case(line.substr(0, colon));
        const std::string value{text::trim(line.substr(std::min(colon + 1, line.size())))};
        if (name == "conclave-cluster") {
            outcome_.cluster = value;
        } else if (name == "conclave-has-leader") {
            outcome_.lacks_leader = value == "false";
        } else if (name == "conclave-token-file" && status() == http_unauthorized) {
            outcome_.token_file = percent_decoded(value);
        }
    }

    void find_answering_user() {
        char* address = nullptr;
        long port = 0;
        long own_port = 0;
        static_cast<void>(::curl_easy_getinfo(handle_.get(), CURLINFO_PRIMARY_IP, &address));
        static_cast<void>(::curl_easy_getinfo(handle_.get(), CURLINFO_PRIMARY_PORT, &port));
        static_cast<void>(::curl_easy_getinfo(handle_.get(), CURLINFO_LOCAL_PORT, &own_port));
        outcome_.answered_by = socket_owner(
            address == nullptr ? "" : address,
            static_cast<std::uint16_t>(port),
            static_cast<std::uint16_t>(own_port)
        );
    }

    [[nodiscard]] bool has_connected() const {
        double after_s = 0;
        static_cast<void>(::curl_easy_getinfo(handle_.get(), CURLINFO_CONNECT_TIME, &after_s));
        return after_s > 0;
    }

    /// The failure in words that help an operator to find the reason.
    [[nodiscard]] static std::string_view step_of(CURLcode ended) {
        switch (ended) {
        case CURLE_SSL_CONNECT_ERROR:
            return "accepts no TLS connection";
        case CURLE_PEER_FAILED_VERIFICATION:
            return "has no valid certificate";
        case CURLE_SSL_CERTPROBLEM:
        case CURLE_SSL_CACERT_BADFILE:
            return "cannot be asked, because a TLS file cannot be used";
        case CURLE_GOT_NOTHING:
            return "closed without an answer. Either its server has stopped, or it does not speak "
                   "HTTP, so this may be the port for clients or for HTTPS";
        case CURLE_WEIRD_SERVER_REPLY:
        case CURLE_UNSUPPORTED_PROTOCOL: // "HTTP/0.9": the answer is none of HTTP
            return "does not speak HTTP, so this may be the port for clients or for HTTPS";
        default:
            return "gave no whole answer";
        }
    }

    [[nodiscard]] std::string reason_of(CURLcode ended) const {
        long error_number = 0;
        static_cast<void>(::curl_easy_getinfo(handle_.get(), CURLINFO_OS_ERRNO, &error_number));
        if (ended == CURLE_COULDNT_CONNECT && error_number != 0) {
            return std::strerror(static_cast<int>(error_number));
        }
        if (ended == CURLE_OPERATION_TIMEDOUT) {
            return fmt::format("it sent nothing for {} s", from_.patience.count());
        }
        return error_text_[0] == '\0' ? ::curl_easy_strerror(ended) : error_text_;
    }

    [[nodiscard]] download_failure failure(CURLcode ended) const {
        const bool is_unreached = !has_connected();
        return {
            fmt::format(
                "the admin endpoint {} {}: {}",
                to_string(from_),
                is_unreached ? "cannot be reached" : step_of(ended),
                reason_of(ended)
            ),
            is_unreached,
            status() == http_ok && (ended == CURLE_PARTIAL_FILE || ended == CURLE_RECV_ERROR)};
    }

    static std::string detail_of(const bytes& body) {
        const auto problem = nlohmann::json::parse(body, nullptr, false);
        return problem.is_object() && problem.contains("detail") && problem["detail"].is_string()
                   ? problem["detail"].get<std::string>()
                   : std::string{};
    }

    const admin_address& from_;
    std::unique_ptr<CURL, curl_deleter> handle_;
    std::unique_ptr<curl_slist, curl_deleter> fields_;
    char error_text_[CURL_ERROR_SIZE] = {};
    function_ref<bool(bytes_view)>* sink_ = nullptr;
    bool is_stopped_ = false; ///< by the sink
    bytes problem_;
    download_outcome outcome_;
};

} // namespace

result<admin_address, std::string> parse_admin_address(const std::string& text) {
    std::string rest = text;
    admin_address found;
    found.is_secure = rest.starts_with("https://");
    if (const std::size_t scheme = rest.find("://");
        found.is_secure || rest.starts_with("http://")) {
        rest.erase(0, scheme + 3);
    }
    if (rest.ends_with('/')) {
        rest.pop_back();
    }
    const std::size_t colon = rest.rfind(':');
    if (colon != std::string::npos) {
        found.host = rest.substr(0, colon);
        found.port = rest.substr(colon + 1);
    }
    if (found.host.starts_with('[') && found.host.ends_with(']')) {
        found.host = found.host.substr(1, found.host.size() - 2);
    }
    if (!text::parse_port(found.port) || !text::parse_host(found.host)) {
        return unexpected{fmt::format(
            "invalid address \"{}\": expected HOST:PORT or https://HOST:PORT of an admin endpoint",
            text::printable(text)
        )};
    }
    return found;
}

std::string to_string(const admin_address& address) {
    const bool is_v6 = address.host.find(':') != std::string::npos;
    return fmt::format("{}{}{}:{}", is_v6 ? "[" : "", address.host, is_v6 ? "]" : "", address.port);
}

result<download_outcome, download_failure> download(
    const admin_address& from, const std::string& target, function_ref<bool(bytes_view)> sink
) {
    return exchange{from}.run(target, sink);
}

} // namespace conclave
