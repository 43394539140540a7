#include "server/system/tls/revocations.hpp"

#include "server/system/tls/revocation_lists.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <atomic>
#include <sys/socket.h>
#include <utility>

namespace conclave::tls {

namespace {

void log_ended_connections(std::size_t count) {
    if (count != 0) {
        log(log_level::info, "connections with revoked certificates closed count={}", count);
    }
}

} // namespace

struct revocations::connection {
    connection(std::string of_listener, int on, peer_chain shown)
        : listener(std::move(of_listener)), chain(std::move(shown)), descriptor(on) {}

    /// Needs the mutex. Returns false if the connection has ended before.
    bool end() {
        if (descriptor < 0 || is_revoked.exchange(true)) {
            return false;
        }
        ::shutdown(descriptor, SHUT_RDWR); // it fails only if the connection is broken already
        return true;
    }

    const std::string listener;
    const peer_chain chain;
    std::atomic<bool> is_revoked = false;
    int descriptor;                      ///< under the mutex; negative once its entry is gone
    std::vector<index::iterator> places; ///< under the mutex
};

revocations::entry::entry(revocations& in, std::string listener, int descriptor, peer_chain chain)
    : in_(in)
    , own_(std::make_shared<connection>(std::move(listener), descriptor, std::move(chain))) {
    // The nodes are made first, so that a lack of memory cannot leave half an entry behind.
    index nodes;
    for (std::string& each : fingerprints_of(own_->chain)) {
        nodes.emplace(std::move(each), own_.get());
    }
    own_->places.reserve(nodes.size());
    std::unique_lock lock{in_.mutex_};
    const std::shared_ptr<const revocation_lists> lists = in_.lists_[own_->listener];
    in_.open_.insert(own_);
    // The handshake may have begun before the newest revocation.
    while (!nodes.empty()) {
        const auto place = in_.by_fingerprint_.insert(nodes.extract(nodes.begin()));
        own_->places.push_back(place);
        if (std::ranges::binary_search(in_.fingerprints_, place->first)) {
            own_->end();
        }
    }
    lock.unlock();
    if (lists != nullptr && lists->revokes(own_->chain)) {
        lock.lock();
        own_->end();
    }
}

revocations::entry::~entry() {
    const std::lock_guard lock{in_.mutex_};
    own_->descriptor = -1;
    for (const index::iterator each : own_->places) {
        in_.by_fingerprint_.erase(each);
    }
    in_.open_.erase(own_);
}

bool revocations::entry::is_revoked() const {
    return own_->is_revoked;
}

void revocations::replace(std::vector<std::string> fingerprints) {
    std::ranges::sort(fingerprints);
    std::size_t ended_count = 0;
    std::unique_lock lock{mutex_};
    fingerprints_.swap(fingerprints);
    for (const std::string& revoked : fingerprints_) {
        for (auto [each, end] = by_fingerprint_.equal_range(revoked); each != end; ++each) {
            ended_count += each->second->end() ? 1U : 0U;
        }
    }
    lock.unlock();
    log_ended_connections(ended_count);
}

void revocations::replace_lists(
    const std::string& listener, const std::shared_ptr<const revocation_lists>& lists
) {
    std::unique_lock lock{mutex_};
    const auto previous = std::exchange(lists_[listener], lists); // it is freed without the mutex
    if (lists->empty()) {
        return lock.unlock();
    }
    const std::vector<std::shared_ptr<connection>> all(open_.begin(), open_.end());
    lock.unlock();
    std::size_t ended_count = 0;
    for (const std::shared_ptr<connection>& each : all) {
        if (each->listener == listener && lists->revokes(each->chain)) {
            const std::lock_guard ending{mutex_};
            ended_count += each->end() ? 1U : 0U;
        }
    }
    log_ended_connections(ended_count);
}

bool revocations::contains(const peer_chain& chain) const {
    const std::vector<std::string> shown = fingerprints_of(chain);
    const std::lock_guard lock{mutex_};
    return std::ranges::any_of(shown, [this](const std::string& each) {
        return std::ranges::binary_search(fingerprints_, each);
    });
}

} // namespace conclave::tls
