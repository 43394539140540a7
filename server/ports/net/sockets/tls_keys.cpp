#include "server/ports/net/sockets/tls_keys.hpp"

#include "server/system/tls/own_defects.hpp"
#include "server/system/tls/revocations.hpp"

#include <conclave/log_line.hpp>

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <set>
#include <stdexcept>
#include <utility>

namespace conclave::net {

namespace {

/// All keys register here, so no listener can be missing from the metrics. They live on different
/// threads, and the core thread reads the table. The mutex is held only to copy entries.
struct expiry_table {
    std::mutex mutex;
    std::map<const tls::settings*, tls::certificate_expiry> entries;
    std::set<const tls::settings*> with_bad_renewal;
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

std::vector<std::string> renewal_warnings() {
    const std::lock_guard lock{expiries().mutex};
    std::set<std::string> all;
    for (const tls::settings* const each : expiries().with_bad_renewal) {
        // The reason stays in the log, because /readyz needs no login.
        all.insert(fmt::format(
            "the renewed TLS certificate files of the {} listener are unusable; see the server's "
            "log, and replace them before the next restart",
            each->listener
        ));
    }
    return {all.begin(), all.end()};
}

tls_keys::tls_keys(
    asio::io_context& loader, asio::io_context& user, tls::settings from, std::string whose
)
    : user_(user)
    , settings_(std::move(from))
    , next_look_(loader)
    , reloader_(tls::files_of(settings_), std::move(whose))
    , current_(std::make_shared<const tls::context>(settings_))
    , newest_(current_)
    , tolerated_defects_(tls::own_defects(*current_, settings_)) {
    std::erase(tolerated_defects_, tls::date_defect);
    tls::log_warnings(*current_);
    publish_lists(*current_);
    publish_expiry(settings_, *current_);
}

tls_keys::~tls_keys() {
    const std::lock_guard lock{expiries().mutex};
    expiries().entries.erase(&settings_);
    expiries().with_bad_renewal.erase(&settings_);
}

void tls_keys::follow_files(std::chrono::milliseconds interval) {
    interval_ = interval;
    wait();
}

void tls_keys::wait() {
    next_look_.expires_after(interval_);
    next_look_.async_wait([self = shared_from_this()](error_code cancelled) {
        if (!cancelled) {
            self->review_files();
            self->wait();
        }
    });
}

void tls_keys::review_files() {
    // A file that is still being written may be valid, but lack its last certificates.
    if (reloader_.have_files_settled()) {
        reloader_.reload_if_changed([this] { load(); });
    }
    has_new_defect_ = has_new_defect_ && !new_defect_of(*newest_).empty(); // it may become valid
    const std::lock_guard lock{expiries().mutex};
    if (reloader_.has_failed() || has_new_defect_) {
        expiries().with_bad_renewal.insert(&settings_);
    } else {
        expiries().with_bad_renewal.erase(&settings_);
    }
}

/// The reloader repeats a failed call, so a waiting certificate takes over as soon as it becomes
/// valid, or the previous one expires.
void tls_keys::load() {
    const auto read = std::make_shared<const tls::context>(settings_);
    const std::string defect = new_defect_of(*read);
    if (defect.empty()) {
        tolerated_defects_ = tls::own_defects(*read, settings_);
    } else {
        const std::string problem = fmt::format(
            "the {} listener needs another certificate in {}: {}",
            settings_.listener,
            settings_.key_store.location,
            defect
        );
        const auto kept = std::make_shared<const tls::context>(settings_, newest_.get());
        if (new_defect_of(*kept).empty()) {
            use(kept);
            throw std::runtime_error{problem};
        }
        log(log_level::warning, "{}. The previous certificate is no better", problem);
    }
    has_new_defect_ = !defect.empty();
    tls::log_warnings(*read);
    use(read);
}

void tls_keys::use(std::shared_ptr<const tls::context> keys) {
    newest_ = keys;
    publish_lists(*keys);
    asio::post(user_, [self = shared_from_this(), keys = std::move(keys)] {
        self->current_ = keys;
        publish_expiry(self->settings_, *keys);
    });
}

std::string tls_keys::new_defect_of(const tls::context& keys) const {
    for (const std::string& each : tls::own_defects(keys, settings_)) {
        if (std::ranges::count(tolerated_defects_, each) == 0) {
            return each;
        }
    }
    return {};
}

} // namespace conclave::net
