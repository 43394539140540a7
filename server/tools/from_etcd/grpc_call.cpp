#include "server/tools/from_etcd/grpc_call.hpp"

#include "server/tools/maintenance/progress.hpp"

#include <conclave/jute.hpp>
#include <conclave/text.hpp>

#include <algorithm>
#include <array>
#include <curl/curl.h>

namespace conclave::migration {

namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds connect_time_max{10};
constexpr std::chrono::seconds silence_max{30};

} // namespace

class grpc_call::transfer {
public:
    transfer(const grpc_target& to, const std::string& method, bytes_view request)
        : subject_(fmt::format("the call {} at {}", method, to.url)) {
        if (!easy_ || !multi_) {
            refuse("libcurl cannot be initialized: out of memory");
        }
        jute::writer{body_}(false, static_cast<std::uint32_t>(request.size())); // not compressed
        body_ += request;
        set_request(to, method);
        set_tls(to.tls);
        ::curl_multi_add_handle(multi_.get(), easy_.get());
    }

    ~transfer() { ::curl_multi_remove_handle(multi_.get(), easy_.get()); }

    transfer(const transfer&) = delete;
    transfer& operator=(const transfer&) = delete;

    std::optional<bytes> try_next(std::chrono::milliseconds wait) {
        maintenance::progress::current().stop_if_interrupted();
        std::optional<bytes> message = take_message();
        if (!message && !result_) {
            receive(wait);
            message = take_message();
        }
        if (!message && result_) {
            check_end();
            has_ended_ = true;
        }
        return message;
    }

    void expect_progress(steady_clock::time_point since) const {
        if (steady_clock::now() - std::max(since, last_heard_) > silence_max) {
            fail(fmt::format("no answer for {} s", silence_max.count()));
        }
    }

    [[nodiscard]] bool has_ended() const { return has_ended_; }

private:
    template <class Value>
    void set(CURLoption which, Value value) {
        static_cast<void>(::curl_easy_setopt(easy_.get(), which, value)); // known to be supported
    }

    void add_field(const std::string& line) {
        fields_.reset(::curl_slist_append(fields_.release(), line.c_str()));
    }

    void set_request(const grpc_target& to, const std::string& method) {
        add_field("content-type: application/grpc");
        add_field("te: trailers");
        add_field("hasleader: true"); // a member that is cut off must end the call
        if (!to.token.empty()) {
            add_field("token: " + text::without_controls(to.token));
        }
        set(CURLOPT_URL, fmt::format("{}/etcdserverpb.{}", to.url, method).c_str());
        set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE));
        set(CURLOPT_HTTPHEADER, fields_.get());
        set(CURLOPT_POSTFIELDS, body_.data());
        set(CURLOPT_POSTFIELDSIZE, static_cast<long>(body_.size()));
        set(CURLOPT_PROXY, ""); // the proxy of the environment is for the web
        set(CURLOPT_NOSIGNAL, 1L);
        set(CURLOPT_ERRORBUFFER, error_text_.data());
        set(CURLOPT_CONNECTTIMEOUT, static_cast<long>(connect_time_max.count()));
        set(CURLOPT_WRITEFUNCTION, &transfer::on_body);
        set(CURLOPT_WRITEDATA, this);
        set(CURLOPT_HEADERFUNCTION, &transfer::on_field);
        set(CURLOPT_HEADERDATA, this);
    }

    void set_tls(const tls_files& files) {
        set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
        if (!files.trusted.empty()) {
            set(CURLOPT_CAINFO, files.trusted.c_str());
            set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
        }
        if (!files.certificate.empty()) {
            set(CURLOPT_SSLCERT, files.certificate.c_str());
        }
        if (!files.private_key.empty()) {
            set(CURLOPT_SSLKEY, files.private_key.c_str());
        }
    }

    static std::size_t on_body(const char* data, std::size_t, std::size_t size, void* self) {
        static_cast<transfer*>(self)->received_.append(data, size);
        static_cast<transfer*>(self)->last_heard_ = steady_clock::now();
        return size;
    }

    static std::size_t on_field(const char* data, std::size_t, std::size_t size, void* self) {
        static_cast<transfer*>(self)->take_field({data, size});
        return size;
    }

    void take_field(std::string_view line) {
        line = line.substr(0, line.find_first_of("\r\n"));
        const std::string_view value = text::trim(line.substr(line.find(':') + 1));
        if (line.starts_with("grpc-status:")) {
            status_ = text::to_number<std::uint8_t>(value);
        } else if (line.starts_with("grpc-message:")) {
            status_text_ = text::without_controls(value);
        }
    }

    void receive(std::chrono::milliseconds wait) {
        received_.erase(0, std::exchange(taken_size_, 0));
        int count = 0;
        ::curl_multi_poll(multi_.get(), nullptr, 0, static_cast<int>(wait.count()), nullptr);
        if (const CURLMcode failed = ::curl_multi_perform(multi_.get(), &count)) {
            fail(::curl_multi_strerror(failed));
        }
        if (const CURLMsg* const done = ::curl_multi_info_read(multi_.get(), &count)) {
            result_ = done->data.result;
        }
    }

    std::optional<bytes> take_message() {
        jute::reader in{bytes_view{received_}.substr(taken_size_)};
        std::uint8_t compression = 0;
        std::uint32_t size = 0;
        in(compression, size);
        if (in.ok() && compression != 0) {
            fail("the server does not speak gRPC");
        }
        if (!in.ok() || in.rest().size() < size) {
            return std::nullopt;
        }
        taken_size_ = received_.size() - in.rest().size() + size;
        return bytes{in.rest().substr(0, size)};
    }

    void check_end() const {
        if (status_.value_or(0) != 0) {
            fail(status_text_, static_cast<kv::grpc_code>(*status_));
        }
        if (!status_ && result_ != CURLE_OK) {
            fail(error_text_[0] == '\0' ? ::curl_easy_strerror(*result_) : error_text_.data());
        }
        if (!status_ || taken_size_ != received_.size()) {
            fail("the answer is incomplete");
        }
    }

    [[noreturn]] void
    fail(std::string_view reason, kv::grpc_code code = kv::grpc_code::unavailable) const {
        throw call_failure{code, fmt::format("{} failed: {}", subject_, reason)};
    }

    std::string subject_;
    bytes body_;
    std::array<char, CURL_ERROR_SIZE> error_text_{};
    bytes received_;
    std::size_t taken_size_ = 0; ///< of `received_`
    steady_clock::time_point last_heard_;
    std::optional<CURLcode> result_;
    std::optional<std::uint8_t> status_;
    std::string status_text_;
    bool has_ended_ = false;
    std::unique_ptr<curl_slist, decltype(&::curl_slist_free_all)> fields_{
        nullptr, &::curl_slist_free_all};
    std::unique_ptr<CURLM, decltype(&::curl_multi_cleanup)> multi_{
        ::curl_multi_init(), &::curl_multi_cleanup};
    std::unique_ptr<CURL, decltype(&::curl_easy_cleanup)> easy_{
        ::curl_easy_init(), &::curl_easy_cleanup};
};

grpc_call::grpc_call(const grpc_target& to, const std::string& method, bytes_view request)
    : transfer_(std::make_unique<transfer>(to, method, request)) {}

grpc_call::~grpc_call() = default;

std::optional<bytes> grpc_call::try_next(std::chrono::milliseconds wait) {
    return transfer_->try_next(wait);
}

std::optional<bytes> grpc_call::next() {
    constexpr std::chrono::milliseconds interval{100};
    for (const auto begun = steady_clock::now(); !has_ended(); expect_progress(begun)) {
        if (std::optional<bytes> message = try_next(interval)) {
            return message;
        }
    }
    return std::nullopt;
}

void grpc_call::expect_progress(steady_clock::time_point since) const {
    transfer_->expect_progress(since);
}

bool grpc_call::has_ended() const {
    return transfer_->has_ended();
}

} // namespace conclave::migration
