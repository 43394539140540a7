/// The requests of ZooKeeper clients for a scenario.
#include "test/search/stage.hpp"
#include "test/support/wire_client.hpp"

#include <fmt/core.h>

namespace conclave::search {

namespace {

constexpr std::size_t request_size_max = 1'040'000;
constexpr std::size_t state_size_max = std::size_t{128} << 20U;
constexpr std::size_t input_size_max = std::size_t{64} << 20U;
constexpr std::size_t session_count_max = 3000;
constexpr std::size_t size_per_request = 2000; // for its work, which is like that of so many bytes

template <class... Fields>
bytes record_of(const Fields&... fields) {
    bytes record;
    jute::writer{record}(fields...);
    return record;
}

struct operation {
    opcode type{};
    bytes record;
};

class znode_play {
public:
    znode_play(const scenario& what, stage& on) : what_(what), on_(on), owner_(on.open_session()) {
        for (std::size_t level = 0; level < what.depth; ++level) {
            base_ += "/d";
        }
        const bool is_by_address = (what.item_kind & 8U) != 0;
        for (std::size_t number = 1; number < what.right_count; ++number) {
            ids_.push_back(
                is_by_address ? fmt::format("10.0.{}.{}", number / 256, number % 256)
                              : fmt::format("u:{}", number)
            );
            acl_.push_back({permission::all, is_by_address ? "ip" : "digest", ids_.back()});
        }
        acl_.push_back(test::world_acl().front()); // the last one, so that each check reads all
        std::size_t left = request_size_max - base_.size();
        rows::spend(left, record_of(acl_).size());
        padding_.assign(std::min(what.name_size - 1, left), 'n');
        data_.assign(std::min(what.value_size, left - padding_.size()), 'v');
        count_ = fit(
            what.item_count, size_per_request + creation(path_of(0)).record.size(), state_size_max
        );
    }

    void make_state() {
        for (std::size_t size = 2; size < base_.size(); size += 2) {
            send(owner_, plain_creation(base_.substr(0, size)));
        }
        send(owner_, creation(base_));
        const std::size_t kind = what_.item_kind % 4;
        const create_mode mode = kind == 1   ? create_mode::ephemeral
                                 : kind == 3 ? create_mode::container
                                             : create_mode::persistent;
        for (std::size_t number = 0; number < count_; ++number) {
            send(owner_, creation(path_of(number), mode));
            if (kind >= 2) {
                send(owner_, plain_creation(path_of(number) + "/e", {}, create_mode::ephemeral));
            }
        }
        send(owner_, plain_creation("/zookeeper/quota/d"));
        const bool has_budget = what_.meanwhile() == trouble::budget;
        if (has_budget || (what_.item_kind & 4U) != 0) {
            const bytes_view limits = has_budget ? "readRate=1000,writeRate=1000" : "count=9999999";
            send(owner_, plain_creation("/zookeeper/quota/d/zookeeper_limits", limits));
            send(owner_, plain_creation("/zookeeper/quota/d/zookeeper_stats", "count=0,bytes=0"));
            send(
                owner_,
                {opcode::set_data,
                 record_of(bytes_view{"/zookeeper/quota/d/zookeeper_stats"}, many_names(), -1)}
            );
        }
    }

    void add_watchers() {
        const std::size_t count =
            fit(what_.watcher_count, what_.identity_count + 30, 30 * session_count_max);
        const std::size_t kind = what_.watch_kind % 4;
        const std::size_t size = count * (size_per_request + path_of(0).size());
        for (std::size_t watcher = 0; watcher < count; ++watcher) {
            const zookeeper::connection_id from = open();
            if (kind < 2) {
                send(
                    from,
                    {opcode::add_watch,
                     record_of(kind == 0 ? base_ : bytes{"/d"}, static_cast<std::int32_t>(kind))}
                );
            }
            for (std::size_t number = 0;
                 kind >= 2 && number < fit(what_.watch_count, size, 2 * input_size_max);
                 ++number) {
                const bytes path =
                    kind == 2 ? path_of(number) : path_of(number) + fmt::format("/{}", number);
                send(from, {opcode::exists, record_of(path, true)});
            }
        }
    }

    void act() {
        if (what_.what() == action::close_session) {
            return send(owner_, {opcode::close_session, {}});
        }
        if (what_.what() == action::expire_sessions) {
            return on_.pass_time(std::chrono::seconds{130});
        }
        if (what_.what() == action::multi_read || what_.what() == action::multi_list) {
            on_.allow_heap(
                4 * core::settings{}.limits.multi_read_size_max
            ); // one answer, while it grows
        }
        std::size_t left = input_size_max;
        for (std::size_t client = 0; client < what_.client_count && left != 0; ++client) {
            const zookeeper::connection_id from = client == 0 ? owner_ : open();
            for (std::size_t size = 0, count = 0;
                 count < what_.request_count && size < input_size_max / what_.client_count;
                 ++count) {
                const operation next = next_request();
                send(from, next);
                size += size_per_request + next.record.size();
                rows::spend(left, size_per_request + next.record.size());
            }
        }
    }

private:
    [[nodiscard]] bytes path_of(std::size_t number) const {
        return fmt::format("{}/{}{}", base_, padding_, number % count_);
    }

    /// A record of a quota with as many unknown names as fit.
    [[nodiscard]] bytes many_names() const {
        bytes text = "count=0,bytes=0";
        while (text.size() < what_.value_size) {
            text += fmt::format(",n{}=1", text.size());
        }
        return text;
    }

    [[nodiscard]] operation
    creation(bytes_view path, create_mode mode = create_mode::persistent) const {
        return {opcode::create, record_of(path, data_, acl_, static_cast<std::int32_t>(mode))};
    }

    [[nodiscard]] static operation plain_creation(
        bytes_view path, bytes_view data = {}, create_mode mode = create_mode::persistent
    ) {
        return {
            opcode::create,
            record_of(path, data, test::world_acl(), static_cast<std::int32_t>(mode))};
    }

    [[nodiscard]] operation next_operation() {
        const std::size_t number = (what_.request_kind & 1U) != 0 ? 0 : operation_count_;
        const bytes path = path_of(number);
        const bytes unique = std::to_string(operation_count_++);
        const bool is_varied = (what_.request_kind & 2U) != 0;
        switch (what_.what()) {
        case action::set_data:
        case action::multi_set:
            return {opcode::set_data, record_of(path, is_varied ? data_ : bytes{}, -1)};
        case action::set_acl:
            return {opcode::set_acl, record_of(path, acl_, -1)};
        case action::create:
        case action::multi_create:
            return is_varied ? creation(path + "/c" + unique)
                             : plain_creation(path + "/c" + unique);
        case action::multi_create_siblings:
            return plain_creation(base_ + "/c" + unique);
        case action::remove:
        case action::multi_remove:
            return {opcode::remove, record_of(what_.item_kind % 4 >= 2 ? path + "/e" : path, -1)};
        case action::get_acl:
            return {opcode::get_acl, record_of(path)};
        case action::get_children:
        case action::multi_list:
            return {opcode::get_children, record_of(base_, is_varied)};
        case action::count_children:
            return {opcode::get_all_children_number, record_of(bytes_view{"/d"})};
        case action::get_ephemerals:
            return {opcode::get_ephemerals, record_of(is_varied ? path : base_)};
        case action::multi_check:
            return {opcode::check, record_of(path, -1)};
        case action::exists:
            return {opcode::exists, record_of(path + "/" + unique, true)};
        case action::count_quota:
            return operation_count_ % 2 == 0
                       ? operation{opcode::remove, record_of(bytes_view{"/zookeeper/quota/d/zookeeper_stats"}, -1)}
                       : plain_creation("/zookeeper/quota/d/zookeeper_stats", "count=0,bytes=0");
        default:
            return {opcode::get_data, record_of(path, is_varied)};
        }
    }

    [[nodiscard]] operation next_request() {
        const action what = what_.what();
        if (what == action::set_watches) {
            std::vector<bytes> paths(
                fit(what_.operation_count, 10 + path_of(0).size(), request_size_max)
            );
            std::ranges::generate(paths, [this] { return path_of(operation_count_++); });
            const std::vector<bytes> none;
            const zxid seen{(what_.request_kind & 2U) != 0 ? 0 : INT64_MAX};
            return {opcode::set_watches, record_of(seen, paths, none, none)};
        }
        if (what < action::multi_set || what > action::multi_list) {
            return next_operation();
        }
        operation all{what >= action::multi_read ? opcode::multi_read : opcode::multi, {}};
        for (std::size_t count = 0; count < what_.operation_count; ++count) {
            const operation next = next_operation();
            if (all.record.size() + next.record.size() > request_size_max) {
                break;
            }
            all.record += record_of(multi_header{static_cast<std::int32_t>(next.type), false, -1});
            all.record += next.record;
        }
        all.record += record_of(multi_header{-1, true, -1});
        return all;
    }

    [[nodiscard]] zookeeper::connection_id open() {
        const zookeeper::connection_id opened = on_.open_session();
        for (std::size_t number = 1; number < what_.identity_count; ++number) {
            const bytes secret = fmt::format("u:{}", number);
            on_.send(
                opened,
                test::request_frame(auth_xid.value, opcode::auth, 0, bytes_view{"digest"}, secret)
            );
        }
        return opened;
    }

    void send(zookeeper::connection_id from, const operation& what) {
        on_.send(from, test::request_frame(1, what.type) + what.record);
    }

    const scenario& what_;
    stage& on_;
    zookeeper::connection_id owner_;
    bytes base_;
    bytes padding_;
    bytes data_;
    std::deque<bytes> ids_;
    std::vector<acl_record> acl_;
    std::size_t count_ = 1;
    std::size_t operation_count_ = 0;
};

} // namespace

void play_znodes(const scenario& what, stage& on) {
    znode_play play{what, on};
    play.make_state();
    on.begin(phase::watches);
    play.add_watchers();
    on.begin(phase::action);
    play.act();
}

} // namespace conclave::search
