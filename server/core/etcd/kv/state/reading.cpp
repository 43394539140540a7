#include "server/core/etcd/kv/state/reading.hpp"

#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/maintenance_messages.hpp"
#include "server/core/etcd/kv/messages/view_mover.hpp"
#include "server/core/etcd/kv/state/hash_walk.hpp"
#include "server/core/etcd/kv/state/lease_walks.hpp"
#include "server/core/etcd/kv/state/rights.hpp"
#include "server/core/etcd/kv/state/state_content.hpp"
#include "server/core/rows/stepwise_growth.hpp"

#include <utility>
#include <variant>

namespace conclave::kv {

class reading::content {
public:
    content(
        state::content& from,
        method what,
        bytes_view request,
        const response_header& as,
        std::size_t size_max
    )
        : from_(from), what_(what), encoded_request_(request), header_(as), size_max_(size_max) {}

    void set_lease_context(bytes_view user, bytes_view known_fields) {
        answer_ = known_fields;
        user_ = user;
        if (what_ == method::lease_leases) {
            part_.emplace<lease_list_walk>(user);
        }
    }

    void own_request() {
        if (!own_request_.empty() || encoded_request_.empty()) {
            return;
        }
        own_request_ = encoded_request_;
        view_mover mover{encoded_request_, own_request_};
        if (auto* range = std::get_if<range_request>(&request_)) {
            mover.move_message(*range);
        } else if (auto* txn = std::get_if<txn_request>(&request_)) {
            mover.move_message(*txn);
        }
        encoded_request_ = own_request_;
    }

    bool work(std::size_t& steps) {
        if (!has_begun_) {
            has_begun_ = true;
            begin();
        }
        if (failed_ != error::none) {
            return true;
        }
        const bool is_finished = make_room(steps) && work_on_part(steps);
        if (is_finished && what_ == method::range_stream) {
            append_field(answer_, header_field, header_);
        }
        if (size() > size_max_) {
            failed_ = error::request_too_large;
            answer_ = {};
            pieces_.clear();
            pieces_size_ = 0;
            part_ = std::monostate{};
        }
        if (!is_finished && !kept_) {
            // Everything that can be read now: a Txn may have ranges at several revisions.
            kept_ = from_.history_removal().keep(std::max<std::int64_t>(from_.seen().compacted, 0));
        }
        return is_finished || failed_ != error::none;
    }

    [[nodiscard]] error failed() const { return failed_; }

    [[nodiscard]] call_output take_output() {
        call_output made;
        made.message = std::exchange(answer_, {});
        if (!pieces_.empty()) {
            pieces_.push_back(std::move(made.message));
            made.message = std::move(pieces_.front());
            pieces_.erase(pieces_.begin());
            made.pieces = std::exchange(pieces_, {});
            pieces_size_ = 0;
        }
        return made;
    }

    [[nodiscard]] std::size_t size() const {
        std::size_t collected_size = 0;
        if (const auto* range = std::get_if<range_walk>(&part_)) {
            collected_size = range->collected_size();
        } else if (const auto* txn = std::get_if<txn_run>(&part_)) {
            collected_size = txn->collected_size();
        }
        return pieces_size_ + answer_.size() + own_request_.size() + collected_size;
    }

private:
    /// The answer to a Range continues in a new piece, which saves copying it. The others fill in
    /// sizes after they have written the content, or are small.
    bool make_room(std::size_t& steps) {
        constexpr std::size_t piece_size = std::size_t{2} << 20U;
        constexpr std::size_t room_size = piece_size / 4; // for the small values of one `work`
        if (what_ != method::range) {
            return growth_.make_room(answer_, steps);
        }
        if (answer_.size() >= piece_size - room_size) {
            pieces_size_ += answer_.size();
            pieces_.push_back(std::exchange(answer_, {}));
            answer_.reserve(piece_size);
        }
        return true;
    }

    void begin() {
        const seen_state seen = from_.seen();
        header_.revision = seen.revision;
        if (what_ == method::range_stream) {
            return begin_range(seen);
        }
        const bytes known_fields = std::exchange(answer_, {});
        append_field(answer_, header_field, header_);
        answer_ += known_fields;
        if (what_ == method::range) {
            begin_range(seen);
        } else if (what_ == method::hash_kv) {
            begin_hash(seen);
        } else if (what_ == method::lease_time_to_live) {
            const auto request = decode<lease_time_to_live_request>(encoded_request_);
            part_.emplace<lease_keys_walk>(lease_id{request ? request->id : 0}, seen.revision);
        } else if (what_ != method::lease_leases) {
            begin_txn(seen);
        }
    }

    void begin_range(const seen_state& seen) {
        const auto request = decode<range_request>(encoded_request_);
        if (!request) {
            failed_ = error::malformed_request;
            return;
        }
        if (request->revision > 0) {
            failed_ = check_revision(request->revision, seen.revision, seen.compacted);
        }
        part_.emplace<range_walk>(request_.emplace<range_request>(*request), seen, &from_.pages());
    }

    void begin_hash(const seen_state& seen) {
        const auto request = decode<hash_request>(encoded_request_);
        if (!request) {
            failed_ = error::malformed_request;
            return;
        }
        const std::int64_t revision = request->revision > 0 ? request->revision : seen.revision;
        failed_ = check_revision(revision, seen.revision, seen.compacted);
        part_.emplace<hash_walk>(revision, seen.compacted);
    }

    void begin_txn(const seen_state& seen) {
        auto request = decode<txn_request>(encoded_request_);
        if (!request) {
            failed_ = error::malformed_request;
            return;
        }
        part_.emplace<txn_run>(request_.emplace<txn_request>(*std::move(request)), seen);
    }

    bool work_on_part(std::size_t& steps) {
        if (auto* range = std::get_if<range_walk>(&part_)) {
            return range->work(keys_, answer_, steps);
        }
        if (auto* hash = std::get_if<hash_walk>(&part_)) {
            return hash->work(keys_, answer_, steps);
        }
        if (auto* keys = std::get_if<lease_keys_walk>(&part_)) {
            const std::int64_t newest =
                from_.seen().revision + (from_.unfinished().empty() ? 0 : 1);
            const auto check_read = [this](bytes_view key) {
                const bytes asked = encode(range_request{key});
                return check_rights(from_.access(), from_.leases(), method::range, user_, asked);
            };
            const bool is_finished =
                keys->work(keys_, from_.leases(), newest, check_read, answer_, steps);
            failed_ = keys->refused();
            return is_finished;
        }
        if (auto* leases = std::get_if<lease_list_walk>(&part_)) {
            const bool is_finished = leases->work(from_.access(), from_.leases(), answer_, steps);
            failed_ = leases->refused();
            return is_finished;
        }
        auto& txn = std::get<txn_run>(part_);
        const bool is_finished = txn.work(keys_, &answer_, steps);
        failed_ = txn.refused();
        return is_finished;
    }

    state::content& from_;
    versions keys_{from_.tables()};
    method what_;
    bytes_view encoded_request_;
    response_header header_;
    bool has_begun_ = false;
    bytes own_request_;
    bytes user_; ///< of a call about leases
    std::size_t size_max_;
    std::variant<std::monostate, range_request, txn_request> request_;
    std::variant<std::monostate, range_walk, hash_walk, txn_run, lease_keys_walk, lease_list_walk>
        part_;
    std::vector<bytes> pieces_; ///< of the answer, before `answer_`
    std::size_t pieces_size_ = 0;
    bytes answer_;
    rows::stepwise_growth growth_;
    error failed_ = error::none;
    std::shared_ptr<const std::int64_t> kept_;
};

reading::reading(
    const state& from,
    method what,
    bytes_view request,
    const response_header& as,
    std::size_t size_max
)
    : content_(std::make_unique<content>(*from.content_, what, request, as, size_max)) {}

reading::~reading() = default;
reading::reading(reading&&) noexcept = default;
reading& reading::operator=(reading&&) noexcept = default;

void reading::set_lease_context(bytes_view user, bytes_view known_fields) {
    content_->set_lease_context(user, known_fields);
}

void reading::own_request() {
    content_->own_request();
}

bool reading::work(std::size_t& steps) {
    return content_->work(steps);
}

error reading::failed() const {
    return content_->failed();
}

bytes reading::take_answer() {
    return take_output().take_whole();
}

call_output reading::take_output() {
    return content_->take_output();
}

std::size_t reading::size() const {
    return content_->size();
}

} // namespace conclave::kv
