#include "server/ports/etcd/web_exchange.hpp"

#include "server/ports/etcd/gateway.hpp"
#include "server/ports/etcd/plain_routes.hpp"
#include "server/ports/etcd/web_origin.hpp"
#include "server/ports/etcd/web_refusal.hpp"

#include <algorithm>

namespace conclave::etcd {

namespace {

/// With so much unsent output, a client must read before it may ask for more.
constexpr std::size_t unsent_size_max = std::size_t{1} << 20U;

/// So much of an answer is converted ahead: one whole write, after which other connections run.
constexpr std::size_t converted_size_min = write_size_max;

/// A buffer that has grown beyond this is released once it is empty.
constexpr std::size_t kept_capacity_max = std::size_t{1} << 10U;

/// etcd answers OPTIONS on every path. Browsers send it before a call, and HAProxy as its check.
class options_page final : public web_exchange {
public:
    options_page(std::uint32_t stream, const web_settings& settings)
        : web_exchange(stream, settings) {
        respond(200, bytes_view{}, bytes{});
    }
};

} // namespace

// ---- calls ----

void web_exchange::begin_call(started_call begun, session_requests& into) {
    open_calls_.push_back(begun.stream);
    into.calls.push_back(std::move(begun));
}

void web_exchange::on_time_over(session_requests& into) {
    end_calls(deadline_.failure(), into);
}

void web_exchange::end_calls(kv::error why, session_requests& into) {
    const std::vector<std::uint32_t> given_up = open_calls_;
    abandon(into);
    for (const std::uint32_t each : given_up) {
        deliver({{0, each}, {}, nullptr, why}, into);
    }
}

void web_exchange::abandon(session_requests& into) {
    into.gone.insert(into.gone.end(), open_calls_.begin(), open_calls_.end());
    open_calls_.clear();
}

// ---- the response ----

bool web_exchange::wants_body() const {
    return unsent_size() < unsent_size_max;
}

void web_exchange::begin_response(unsigned status, bytes_view content_type, name_values more) {
    response_ = {status, std::move(more), std::nullopt};
    if (!content_type.empty()) {
        response_->fields.emplace_back("content-type", content_type);
    }
    response_->fields.emplace_back("server", settings_.server);
    add_cors_fields();
}

void web_exchange::allow_origin(bytes_view origin) {
    allowed_origin_ = origin;
    add_cors_fields();
}

void web_exchange::add_cors_fields() {
    if (!response_ || allowed_origin_.empty()) {
        return;
    }
    name_values& fields = response_->fields;
    fields.emplace_back("access-control-allow-headers", "accept, content-type, authorization");
    fields.emplace_back("access-control-allow-methods", "POST, GET, OPTIONS, PUT, DELETE");
    fields.emplace_back("access-control-allow-origin", allowed_origin_);
}

void web_exchange::drop_sent_body() {
    if (sent_size_ > body_.size() / 2) {
        body_.substr(std::exchange(sent_size_, 0)).swap(body_); // returns the memory
    }
}

void web_exchange::append_body(bytes_view text, std::size_t message_size) {
    unsent_message_size_ += message_size;
    if (is_converting()) {
        later_.back().text_after += text;
        later_size_ += text.size();
    } else {
        drop_sent_body();
        body_ += text;
    }
}

void web_exchange::append_body(json_conversion answer) {
    if (answer.memory_size() <= json_conversion::whole_size_max) {
        bytes text;
        static_cast<void>(answer.append_to(text, SIZE_MAX)); // which ends it
        return append_body(text);
    }
    later_size_ += answer.memory_size();
    later_.push_back({std::move(answer)});
    convert_more();
}

void web_exchange::convert_more() {
    while (is_converting() && body().size() < converted_size_min) {
        drop_sent_body();
        later_part& next = later_.front();
        later_size_ -= next.answer.memory_size();
        if (next.answer.append_to(body_, sent_size_ + converted_size_min)) {
            body_ += next.text_after;
            later_size_ -= next.text_after.size();
            later_.pop_front();
        } else {
            later_size_ += next.answer.memory_size();
        }
    }
}

void web_exchange::respond(unsigned status, bytes_view content_type, json_conversion answer) {
    begin_response(status, content_type);
    append_body(std::move(answer));
    if (!is_converting()) {
        response_->length = body_.size();
    }
    complete_response();
}

void web_exchange::respond(unsigned status, bytes_view content_type, bytes body, name_values more) {
    begin_response(status, content_type, std::move(more));
    response_->length = body.size();
    body_ = std::move(body);
    complete_response();
}

void web_exchange::respond(unsigned status, bytes_view line, name_values more) {
    more.emplace_back("x-content-type-options", "nosniff");
    respond(status, "text/plain; charset=utf-8", bytes{line} + "\n", std::move(more));
}

/// A message counts as sent when nothing waits any more: that is exact for a client that reads, and
/// never too early for one that does not.
void web_exchange::on_body_sent(std::size_t size) {
    sent_size_ += size;
    convert_more();
    if (sent_size_ < body_.size()) {
        return;
    }
    sent_message_size_ += std::exchange(unsent_message_size_, 0);
    sent_size_ = 0;
    body_.clear();
    if (body_.capacity() > kept_capacity_max) {
        body_.shrink_to_fit();
    }
}

// ---- routes ----

std::unique_ptr<web_exchange> begin_exchange(
    std::uint32_t stream,
    const request_head& request,
    client_link link,
    const web_settings& settings,
    session_requests& into
) {
    if (is_from_forbidden_site(request, link, settings)) {
        return std::make_unique<web_refusal>(
            stream, settings, 403, "403 Forbidden: " + bytes{origin_refusal}
        );
    }
    std::unique_ptr<web_exchange> begun;
    if (request.method == "OPTIONS") {
        begun = std::make_unique<options_page>(stream, settings);
    } else if (settings.has_gateway && is_gateway_path(request.path())) {
        begun = begin_gateway_exchange(stream, request, settings);
    } else {
        begun = begin_plain_exchange(stream, request, settings, into);
    }
    begun->allow_origin(allowed_origin(request, link, settings));
    return begun;
}

} // namespace conclave::etcd
