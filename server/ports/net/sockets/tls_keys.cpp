#include "server/ports/net/sockets/tls_keys.hpp"

#include "server/system/tls/revocations.hpp"

#include <boost/asio/post.hpp>

#include <mutex>
#include <utility>

namespace conclave::net {

namespace {

/// All keys register here, so no listener can be missing from the metrics. They live on different
/// threads, and the core thread reads the table. The mutex is held only to copy entries.
struct expiry_table {
    std::mutex mutex;
    std::map<const tls::settings*, tls::certificate_expiry> entries;
};

expiry_table& expiries() {
    static expiry_table table;
    return table;
}

void publish_expiry(const tls::settings& of, const tls::context& loaded) {
    const std::lock_guard lock{expiries().mutex};
    expiries().entries[&of] = loaded.expiry();
}

void publish_lists(const tls::context& loaded) {
    if (loaded.revoked() != nullptr) {
        loaded.revoked()->replace_lists(loaded.listener(), loaded.lists());
    }
}

} // namespace

std::map<std::string, tls::certificate_expiry> certificates_in_use() {
    const std::lock_guard lock{expiries().mutex};
    std::map<std::string, tls::certificate_expiry> all;
    for (const auto& [files, expiry] : expiries().entries) {
        all.emplace(files->listener, expiry);
    }
    return all;
}

tls_keys::tls_keys(
    asio::io_context& loader, asio::io_context& user, tls::settings from, std::string whose
)
    : user_(user)
    , settings_(std::move(from))
    , next_look_(loader)
    , reloader_(tls::files_of(settings_), std::move(whose))
    , current_(std::make_shared<const tls::context>(settings_)) {
    tls::log_warnings(*current_);
    publish_lists(*current_);
    publish_expiry(settings_, *current_);
}

tls_keys::~tls_keys() {
    const std::lock_guard lock{expiries().mutex};
    expiries().entries.erase(&settings_);
}

void tls_keys::follow_files(std::chrono::milliseconds interval) {
    interval_ = interval;
    wait();
}

void tls_keys::wait() {
    next_look_.expires_after(interval_);
    next_look_.async_wait([self = shared_from_this()](error_code cancelled) {
        if (!cancelled) {
            // A file that is still being written may be valid, but lack its last certificates.
            if (self->reloader_.have_files_settled()) {
                self->reloader_.reload_if_changed([&self] { self->load(); });
            }
            self->wait();
        }
    });
}

void tls_keys::load() {
    const auto read = std::make_shared<const tls::context>(settings_);
    tls::log_warnings(*read);
    publish_lists(*read);
    asio::post(user_, [self = shared_from_this(), read] {
        self->current_ = read;
        publish_expiry(self->settings_, *read);
    });
}

} // namespace conclave::net
