#include "server/core/zookeeper/service/long_reads.hpp"

#include "server/core/rows/stepwise_growth.hpp"
#include "server/core/zookeeper/service/listing_cache.hpp"
#include "server/core/zookeeper/service/name_list.hpp"
#include "server/core/zookeeper/service/request_path.hpp"
#include "server/core/zookeeper/tree/descendant_walk.hpp"

#include <conclave/path.hpp>

#include <algorithm>
#include <array>

namespace conclave::zookeeper {

namespace {

using session::watch_kind;

/// A name needs no record to be decoded.
constexpr std::size_t names_per_step = 4;

auto places_in(const tree::tree& nodes) {
    return [&nodes](bytes_view name) {
        return nodes.place_of_child(name);
    };
}

/// Continues with the names of the children after `after`. @return true if there are no more
bool list_children(
    reading& read,
    bytes_view path,
    bytes& after,
    std::size_t& steps,
    function_ref<void(bytes_view name)> add
) {
    const std::size_t granted = steps * names_per_step;
    std::size_t row_count = granted;
    const auto visit = [&](bytes_view name, bytes_view /*record*/) {
        add(name);
        rows::spend(row_count, name.size() * names_per_step / rows::bytes_per_step);
        return true;
    };
    const bool is_complete =
        read.context.nodes.walk_children(path, after, row_count, rows::value_part::none, visit);
    rows::spend(steps, (granted - row_count) / names_per_step);
    return is_complete;
}

/// getChildren and getChildren2.
class children_listing final : public long_read {
public:
    children_listing(const read_request& request, bool with_stat)
        : path_(request.path), sets_watch_(request.watch), with_stat_(with_stat) {}

    bool work(reading& read, std::size_t& steps) override {
        const bytes_view path = node_path(path_);
        if (!std::exchange(has_begun_, true) && !read.node_at(path, permission::read)) {
            return true;
        }
        if (read.context.listings.contains(path)) {
            return true; // this is asked again right before `finish`
        }
        if (!is_complete_) {
            const auto add = [&](bytes_view name) {
                names_.add(name, places_in(read.context.nodes));
            };
            is_complete_ = list_children(read, path, after_, steps, add);
            names_.end_piece(after_);
        }
        return is_complete_;
    }

    errc finish(reading& read) override {
        const result<tree::node_view> node = read.node_at(node_path(path_), permission::read);
        if (!node) {
            return node.error();
        }
        if (sets_watch_ && !read.try_watch(path_, watch_kind::child)) {
            return errc::quota_exceeded;
        }
        if (std::optional<name_list> kept = read.context.listings.take(node_path(path_))) {
            read.node_steps += kept->correction_count() * steps_per_correction;
            names_ = std::move(*kept);
        }
        names_.write(read.out, places_in(read.context.nodes));
        read.context.listings.offer(
            node_path(path_), node->head.num_children, std::exchange(names_, {})
        );
        if (with_stat_) {
            read.to(node->to_stat());
        }
        return errc::ok;
    }

    void on_event(const tree::tree& nodes, event_type type, bytes_view path) override {
        const bool is_created = type == event_type::created;
        if ((!is_created && type != event_type::deleted) ||
            path::parent_of(path) != node_path(path_)) {
            return;
        }
        const bytes_view name = path::name_of(path);
        if (bytes place = nodes.place_of_child(name); is_complete_ || place <= after_) {
            names_.correct(
                std::move(place), is_created ? std::optional{bytes{name}} : std::nullopt
            );
        }
    }

    [[nodiscard]] std::size_t size() const override { return names_.size(); }

private:
    static constexpr std::size_t steps_per_correction = 8;

    bytes path_;
    bool sets_watch_;
    bool with_stat_;
    bool has_begun_ = false;
    bool is_complete_ = false;
    bytes after_;
    name_list names_;
};

/// getAllChildrenNumber.
class descendant_counting final : public long_read {
public:
    explicit descendant_counting(bytes_view path) : path_(node_path(path)), walk_(path_) {}

    bool work(reading& read, std::size_t& steps) override {
        if (!std::exchange(has_begun_, true) && !read.node_at(path_, permission::read)) {
            return true;
        }
        return path_ == "/" || walk_.work(read.context.nodes, steps);
    }

    errc finish(reading& read) override {
        if (const result<tree::node_view> node = read.node_at(path_, permission::read); !node) {
            return node.error();
        }
        constexpr std::int64_t root_count = 2; // see `tree::node_count`
        read.to(static_cast<std::int32_t>(
            path_ == "/" ? read.context.nodes.node_count() - root_count : walk_.total().count
        ));
        return errc::ok;
    }

    void on_event(const tree::tree& nodes, event_type type, bytes_view path) override {
        walk_.on_event(nodes, type, path);
    }

private:
    bytes path_;
    tree::descendant_walk walk_;
    bool has_begun_ = false;
};

/// getEphemerals.
class ephemeral_listing final : public long_read {
public:
    explicit ephemeral_listing(bytes_view prefix) : prefix_(prefix) {}

    bool work(reading& read, std::size_t& steps) override {
        session_ = read.from.session;
        const std::set<bytes>& owned = read.context.nodes.ephemerals_of(session_);
        auto next = after_.empty() ? owned.lower_bound(prefix_) : owned.upper_bound(after_);
        for (; next != owned.end() && next->starts_with(prefix_) && steps != 0; ++next) {
            paths_.add(*next, place_of);
            after_ = *next;
            rows::spend(steps, 1 + next->size() / rows::bytes_per_step);
        }
        paths_.end_piece(after_);
        return next == owned.end() || !next->starts_with(prefix_);
    }

    errc finish(reading& read) override {
        paths_.write(read.out, place_of);
        return errc::ok;
    }

    void on_event(const tree::tree& nodes, event_type type, bytes_view path) override {
        if ((type == event_type::created || type == event_type::deleted) &&
            path.starts_with(prefix_) && path <= after_) {
            const bytes changed{path};
            const bool is_owned = nodes.ephemerals_of(session_).contains(changed);
            paths_.correct(changed, is_owned ? std::optional{changed} : std::nullopt);
        }
    }

    [[nodiscard]] std::size_t size() const override { return paths_.size(); }

private:
    static constexpr auto place_of = [](bytes_view path) {
        return bytes{path};
    };

    bytes prefix_;
    session_id session_;
    bytes after_;
    name_list paths_;
};

/// getData and getChildren in one request; each has its own outcome, none sets a watch
/// (zookeeper-protocol 4.4).
class multi_reading final : public long_read {
public:
    explicit multi_reading(bytes_view body) : body_(body) {}

    bool work(reading& read, std::size_t& steps) override {
        if (!made_ || made_->at != read.context.changed_at) {
            made_ = progress{read.context.changed_at, jute::reader{body_}};
        }
        reading own{read.context, read.from, made_->reply};
        rows::disk_turn& disk = read.context.nodes.turn();
        while (!made_->outcome && steps != 0 && !disk.has_paused &&
               made_->growth.make_room(made_->reply, steps, read.context.multi_read_size_max)) {
            const std::size_t size_before = made_->reply.size();
            const std::size_t granted = steps;
            if (made_->listing) {
                continue_listing(own, steps);
            } else if (!disk.pause_if(is_next_on_disk(read.context.nodes))) {
                begin_operation(own);
                const std::size_t size = made_->reply.size() - size_before;
                made_->step_count += own.node_steps - std::min(own.node_steps, steps);
                rows::spend(
                    steps, 1 + std::exchange(own.node_steps, 0) + size / rows::bytes_per_step
                );
            }
            made_->step_count += granted - steps;
            if (!read.context.budgets.empty() && own.reaches(made_->path, access::reach::reading)) {
                const std::size_t size = made_->reply.size() - size_before;
                read.context.budgets.pay_answer(
                    made_->path, size, read.context.now, read.context.unpaid_size
                );
            }
        }
        return made_->outcome.has_value();
    }

    /// A reply of megabytes takes the place of the outbox, if that has only its head.
    errc finish(reading& read) override {
        if (made_->outcome != errc::ok) {
            return made_->outcome.value();
        }
        if (read.out.size() == head_size) {
            made_->reply.replace(0, head_size, read.out);
            read.out.swap(made_->reply);
        } else {
            read.out.append(made_->reply, head_size);
        }
        return errc::ok;
    }

    [[nodiscard]] bool needs_stable_state() const override { return true; }

    [[nodiscard]] std::size_t size() const override {
        return made_ ? made_->reply.capacity() + made_->growth.size() +
                           (made_->listing ? made_->listing->after.size() : 0)
                     : 0;
    }

private:
    static constexpr std::size_t head_size = 20; ///< of the frame's length and the reply header

    /// All writes wait for it, and erased children and long ACLs take steps without adding bytes.
    static constexpr std::size_t step_count_max = 500'000;

    struct unfinished_listing {
        bytes_view path;
        std::size_t count_at{};
        std::int32_t count = 0;
        bytes after{};
    };

    struct progress {
        zxid at;
        jute::reader in;
        bytes reply = bytes(head_size, '\0');
        rows::stepwise_growth growth{};
        std::optional<unfinished_listing> listing{};
        bytes_view path{}; ///< of the present operation
        std::size_t step_count = 0;
        std::optional<errc> outcome{};
    };

    /// If so, the disk reads the nodes of the following operations with it.
    [[nodiscard]] bool is_next_on_disk(const tree::tree& nodes) const {
        if (!nodes.wants_prefetch(1)) {
            return false;
        }
        jute::reader ahead = made_->in;
        const auto next_path = [&] {
            multi_header header;
            read_request request;
            ahead(header, request);
            return ahead.ok() && !header.done ? request.path : bytes_view{};
        };
        if (!nodes.begin_fetch(next_path())) {
            return false;
        }
        std::array<bytes_view, rows::prefetch_count_max> paths;
        std::ranges::generate(paths, next_path);
        static_cast<void>(nodes.prefetch(paths));
        return true;
    }

    void begin_operation(reading& read) {
        multi_header header;
        made_->in(header);
        if (!made_->in.ok()) {
            made_->outcome = errc::marshalling_error;
            return;
        }
        if (header.done) {
            read.to(multi_header{-1, true, -1});
            made_->outcome = errc::ok;
            return;
        }
        if (read.out.size() - head_size >= read.context.multi_read_size_max ||
            made_->step_count > step_count_max) {
            made_->outcome = errc::connection_loss;
            return;
        }
        read_request request;
        made_->in(request);
        const auto type = static_cast<opcode>(header.type);
        if (!made_->in.ok() || (type != opcode::get_data && type != opcode::get_children)) {
            made_->outcome = errc::marshalling_error;
            return;
        }
        request.watch = false;
        made_->path = request.path;
        const std::size_t start = read.out.size();
        read.to(multi_header{header.type, false, 0});
        const errc outcome =
            type == opcode::get_data ? get_data(read, request) : begin_listing(read, request.path);
        if (outcome != errc::ok) {
            const auto code = static_cast<std::int32_t>(outcome);
            read.out.resize(start);
            read.to(multi_header{-1, false, code}, code);
        }
    }

    errc begin_listing(reading& read, bytes_view path) {
        if (const auto node = read.node_at(node_path(path), permission::read); !node) {
            return node.error();
        }
        made_->listing = unfinished_listing{node_path(path), read.to.position()};
        read.to(std::int32_t{0});
        return errc::ok;
    }

    void continue_listing(reading& read, std::size_t& steps) {
        unfinished_listing& listing = *made_->listing;
        const auto add = [&](bytes_view name) {
            read.to(name);
            ++listing.count;
        };
        if (list_children(read, listing.path, listing.after, steps, add)) {
            read.to.patch_int(listing.count_at, listing.count);
            made_->listing.reset();
        }
    }

    const bytes body_;
    std::optional<progress> made_;
};

/// Sends a reconnecting client the events that it has missed since `relative_zxid`, and sets its
/// other watches again (zookeeper-protocol 8.5).
class watch_catch_up {
public:
    watch_catch_up(reading& read, zxid since) : read_(read), since_(since) {}

    void data(bytes_view path) const {
        const auto node = read_.find(node_path(path));
        if (!node) {
            fire(event_type::deleted, path);
        } else if (node->head.mzxid > since_) {
            fire_if_readable(event_type::data_changed, path, *node);
        } else {
            read_.context.watches.add(read_.from.id, path, watch_kind::data);
        }
    }

    void exist(bytes_view path) const {
        if (const auto node = read_.find(node_path(path))) {
            fire_if_readable(event_type::created, path, *node);
        } else {
            read_.context.watches.add(read_.from.id, path, watch_kind::data);
        }
    }

    void child(bytes_view path) const {
        const auto node = read_.find(node_path(path));
        if (!node) {
            fire(event_type::deleted, path);
        } else if (node->head.pzxid > since_) {
            fire_if_readable(event_type::children_changed, path, *node);
        } else {
            read_.context.watches.add(read_.from.id, path, watch_kind::child);
        }
    }

private:
    void fire(event_type type, bytes_view path) const {
        append_watch_event(read_.out, zxid{-1}, type, path);
    }

    /// A client that had stayed connected would not have got the event either.
    void fire_if_readable(event_type type, bytes_view path, const tree::node_view& node) const {
        if (read_.may(node, permission::read)) {
            fire(type, path);
        }
    }

    reading& read_;
    zxid since_;
};

/// setWatches and setWatches2. With a stable state, no new event overtakes a missed one.
class watch_restoration final : public long_read {
public:
    watch_restoration(bytes_view body, opcode type)
        : body_(body), request_(decode_set_watches(body_, type)) {}

    bool work(reading& read, std::size_t& steps) override {
        if (!request_) {
            return true;
        }
        const std::array lists{
            &request_->data,
            &request_->exist,
            &request_->child,
            &request_->persistent,
            &request_->recursive};
        std::size_t count = 0;
        std::ranges::for_each(lists, [&](const auto* each) { count += each->size(); });
        const tree::tree& nodes = read.context.nodes;
        // Unless it holds the state, it must end in this turn.
        if (!read.context.is_held &&
            (count * steps_per_watch > steps || (count != 0 && nodes.wants_prefetch(1)))) {
            return false;
        }
        for (; list_ < lists.size(); ++list_, next_ = 0) {
            for (; next_ < lists.at(list_)->size(); ++next_) {
                const bool is_on_disk =
                    read.context.is_held && list_ < one_time_list_count &&
                    is_first_on_disk(nodes, std::span{*lists.at(list_)}.subspan(next_));
                if (steps == 0 || nodes.turn().pause_if(is_on_disk)) {
                    return false;
                }
                restore(read, (*lists.at(list_))[next_]);
                rows::spend(
                    steps,
                    steps_per_watch + (read.context.is_held ? std::exchange(read.node_steps, 0) : 0)
                );
            }
        }
        return true;
    }

    errc finish(reading& /*read*/) override {
        return request_ ? errc::ok : errc::marshalling_error;
    }

    [[nodiscard]] bool needs_stable_state() const override { return true; }

private:
    static constexpr std::size_t steps_per_watch = 2;
    static constexpr std::size_t one_time_list_count = 3; ///< the other watches need no node

    /// If so, the disk reads the following nodes with it.
    static bool is_first_on_disk(const tree::tree& nodes, std::span<const bytes_view> paths) {
        return nodes.begin_fetch(paths.front()) &&
               nodes.prefetch(paths.first(std::min(paths.size(), rows::prefetch_count_max)))[0];
    }

    /// No budget refuses a watch that the client has already.
    void restore(reading& read, bytes_view path) const {
        constexpr std::size_t child_list = 2;
        const auto needed = list_ == child_list ? access::reach::reading : access::reach::existence;
        if (!read.reaches(node_path(path), needed)) {
            return;
        }
        const watch_catch_up catch_up{read, request_->relative_zxid};
        switch (list_) {
        case 0:
            return catch_up.data(path);
        case 1:
            return catch_up.exist(path);
        case child_list:
            return catch_up.child(path);
        case 3:
            return read.context.watches.add(read.from.id, path, watch_kind::persistent);
        default:
            return read.context.watches.add(read.from.id, path, watch_kind::recursive);
        }
    }

    const bytes body_;
    const std::optional<set_watches_request> request_; ///< views of the body
    std::size_t list_ = 0;
    std::size_t next_ = 0;
};

} // namespace

std::unique_ptr<long_read> begin_long_read(opcode type, bytes_view body) {
    switch (type) {
    case opcode::get_children:
    case opcode::get_children2:
        if (const auto request = decoded<read_request>(body)) {
            return std::make_unique<children_listing>(*request, type == opcode::get_children2);
        }
        return nullptr;
    case opcode::get_all_children_number:
        if (const auto request = decoded<path_request>(body)) {
            return std::make_unique<descendant_counting>(request->path);
        }
        return nullptr;
    case opcode::get_ephemerals:
        if (const auto request = decoded<optional_path_request>(body)) {
            return std::make_unique<ephemeral_listing>(request->path.value_or(bytes_view{}));
        }
        return nullptr;
    case opcode::multi_read:
        return std::make_unique<multi_reading>(body);
    case opcode::set_watches:
    case opcode::set_watches2:
        return std::make_unique<watch_restoration>(body, type);
    default:
        return nullptr;
    }
}

bool may_run_long(const tree::tree& nodes, opcode type, bytes_view body, std::size_t steps) {
    switch (type) {
    case opcode::get_children:
    case opcode::get_children2: {
        const std::optional<tree::node_view> node = nodes.find(path_of_request(type, body));
        constexpr std::size_t cold_count_max = 128; // the disk reads their pages at once
        const std::size_t count = node ? static_cast<std::size_t>(node->head.num_children) : 0;
        return count > steps * names_per_step ||
               (count > cold_count_max && nodes.wants_prefetch(1));
    }
    case opcode::get_all_children_number:
    case opcode::get_ephemerals:
    case opcode::multi_read:
    case opcode::set_watches:
    case opcode::set_watches2:
        return true;
    default:
        return false;
    }
}

} // namespace conclave::zookeeper
