#include "server/core/zookeeper/sessions/session_directory.hpp"

#include <algorithm>

namespace conclave::zookeeper {

void session_directory::clear() {
    restart();
    awaiting_close_.clear();
}

void session_directory::restart() {
    owners_.clear();
    opening_.clear();
}

bool session_directory::begin_opening(session_id which, session_place by) {
    if (!opening_.emplace(which, false).second) {
        return false;
    }
    owners_[which] = {by, {}, {}};
    return true;
}

void session_directory::mark_closing(session_id which) {
    if (const auto found = opening_.find(which); found != opening_.end()) {
        found->second = true;
    }
}

bool session_directory::is_closing(session_id which) const {
    const auto found = opening_.find(which);
    return found != opening_.end() && found->second;
}

bool session_directory::is_at(session_id which, session_place place) {
    return owners_.emplace(which, ownership{place, {}, {}}).first->second.now == place;
}

bool session_directory::may_be_at(session_id which, server_id server) const {
    const auto owner = owners_.find(which);
    return owner == owners_.end() || owner->second.now.server == server;
}

void session_directory::move(session_id which, session_place to) {
    if (ownership& known = owners_[which]; known.now != to) {
        known = {to, known.now, known.writer};
    }
}

void session_directory::note_write(session_id which) {
    ownership& known = owners_.at(which);
    known.writer = known.now;
}

std::optional<session_place> session_directory::give_back(session_id which, session_place gone) {
    const auto owner = owners_.find(which);
    if (owner == owners_.end()) {
        return std::nullopt;
    }
    ownership& known = owner->second;
    if (known.before == gone) {
        known.before = {};
    }
    if (known.now != gone || known.writer == gone) {
        return std::nullopt;
    }
    known = {known.before == session_place{} ? known.writer : known.before, {}, known.writer};
    if (known.now.server == server_id{}) {
        owners_.erase(owner);
        return std::nullopt;
    }
    return known.now;
}

std::vector<session_directory::question> session_directory::on_closed(session_id which) {
    owners_.erase(which);
    std::vector<question> decided;
    std::erase_if(awaiting_close_, [&](const question& each) {
        const bool is_about_it = each.second.session == which;
        if (is_about_it) {
            decided.push_back(each);
        }
        return is_about_it;
    });
    return decided;
}

void session_directory::await_serving(question asked) {
    constexpr std::size_t count_max = 100'000;
    if (awaiting_serving_.size() < count_max) {
        awaiting_serving_.push_back(std::move(asked));
    }
}

std::optional<session_directory::question> session_directory::take_for_barrier(std::uint64_t token
) {
    auto found = awaiting_barrier_.extract(token);
    return found.empty() ? std::nullopt : std::optional{std::move(found.mapped())};
}

} // namespace conclave::zookeeper
