#include "server/daemon/word_queue.hpp"

#include "server/core/replica/containment.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

namespace conclave {

namespace {

std::optional<bytes> text_of(admin::word_listing& listing) {
    std::optional<bytes> text;
    static_cast<void>(contain("answering a four-letter word", [&] { text = listing.text(); }));
    return text;
}

} // namespace

bool word_queue::try_add(
    bytes_view tenant, bytes_view word, const net::word_port::receiver& reply
) {
    if (word == "admn" && tenant.empty()) {
        check_.run_before([this, reply] {
            const replica::instant now = loop_.begin_input();
            std::optional<bytes> text;
            static_cast<void>(contain("answering a four-letter word", [&] {
                text = words_.answer("admn", {}, now);
            }));
            reply(std::move(text));
        });
        return true;
    }
    if (!words_.is_listing(word)) {
        return false;
    }
    const auto same = std::ranges::find_if(jobs_, [tenant, word](const job& each) {
        return each.tenant == tenant && each.word == word && each.listing == nullptr;
    });
    if (same != jobs_.end()) {
        same->replies.push_back(reply);
        return true;
    }
    jobs_.push_back({bytes{tenant}, bytes{word}, {reply}});
    if (jobs_.size() == 1) {
        post([this] { gather(); });
    }
    return true;
}

void word_queue::post(std::function<void()> work) {
    boost::asio::post(loop_.context(), std::move(work));
}

void word_queue::gather() {
    job& first = jobs_.front();
    const replica::instant now = loop_.begin_input();
    if (first.listing == nullptr) {
        first.listing = admin::begin_listing(first.word);
    }
    bool is_whole = false;
    std::optional<admin::server_view> view = view_.of_tenant(first.tenant);
    if (!view || !contain("answering a four-letter word", [&] {
            is_whole = first.listing->step(*view, now);
        })) {
        return reply();
    }
    if (!is_whole) {
        return post([this] { gather(); });
    }
    if (!first.listing->is_long()) {
        first.text = text_of(*first.listing);
        return reply();
    }
    // The job keeps an empty listing, so that the large one is freed on that thread too.
    writer_.post([this, listing = std::exchange(first.listing, admin::begin_listing(first.word))] {
        post([this, text = text_of(*listing)]() mutable {
            jobs_.front().text = std::move(text);
            reply();
        });
    });
}

/// Each copy of the text takes a turn of its own.
void word_queue::reply() {
    job& first = jobs_.front();
    first.replies.back()(first.text);
    first.replies.pop_back();
    if (!first.replies.empty()) {
        return post([this] { reply(); });
    }
    jobs_.pop_front();
    if (!jobs_.empty()) {
        post([this] { gather(); });
    }
}

} // namespace conclave
