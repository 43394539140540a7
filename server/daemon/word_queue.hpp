/// Answers the four-letter words that list connections, watches or ephemerals, between other work.
/// It also answers `admn`, which waits for a read of the configuration file.
#pragma once

#include "server/daemon/declared_check.hpp"
#include "server/ports/admin/commands/four_letter_words.hpp"
#include "server/ports/net/core_loop.hpp"
#include "server/runtime/worker.hpp"

#include <deque>
#include <vector>

namespace conclave {

/// One listing is made at a time, and all who have asked for it before it began get the same text.
/// A long text is written on a thread of its own.
///
/// Core thread only. All arguments must outlive it.
class word_queue {
public:
    word_queue(
        admin::four_letter_words& words,
        admin::server_view& view,
        net::core_loop& loop,
        declared_check& check
    )
        : words_(words), view_(view), loop_(loop), check_(check) {}

    /// @return false if the word need not wait, and `reply` will not be called
    [[nodiscard]] bool
    try_add(bytes_view tenant, bytes_view word, const net::word_port::receiver& reply);

private:
    struct job {
        bytes tenant;
        bytes word;
        std::vector<net::word_port::receiver> replies;
        std::shared_ptr<admin::word_listing> listing{}; ///< null until it has begun
        std::optional<bytes> text{};                    ///< nothing: it could not be made
    };

    void post(std::function<void()> work);
    void gather();
    void reply();

    admin::four_letter_words& words_;
    admin::server_view& view_;
    net::core_loop& loop_;
    declared_check& check_;
    std::deque<job> jobs_; ///< the first one is in work; the others have different words
    runtime::worker writer_{"words"};
};

} // namespace conclave
