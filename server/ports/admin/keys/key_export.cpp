/// Streams the keys with a prefix at one revision, in the JSON of `etcdctl get -w json`.
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/ports/admin/keys/local_call.hpp"

#include <fmt/format.h>

namespace conclave::admin {

namespace {

/// A message of RangeStream.
struct range_part {
    std::optional<kv::range_response> range;

    static void fields(auto& archive, auto& message) {
        archive(1, "range_response", message.range);
    }
};

/// As etcdctl does, this omits an empty value and the lease 0.
bytes exported_key(const kv::key_value& of) {
    return fmt::format(
        R"({{"key":"{}","create_revision":{},"mod_revision":{},"version":{}{}{}}})",
        base64(of.key),
        of.create_revision,
        of.mod_revision,
        of.version,
        of.value.empty() ? "" : fmt::format(R"(,"value":"{}")", base64(of.value)),
        of.lease == 0 ? "" : fmt::format(R"(,"lease":{})", of.lease)
    );
}

class key_export final : public local_call {
public:
    using local_call::local_call;

private:
    void on_message(bytes_view message) override {
        const auto part = kv::decode<range_part>(message).value().range.value();
        header_ = part.header.value_or(header_);
        bytes text{std::exchange(opening_, {})};
        for (const kv::key_value& each : part.kvs) {
            text += count_++ == 0 ? "\n" : ",\n";
            text += exported_key(each);
        }
        stream("application/json", text);
    }

    [[nodiscard]] std::optional<bytes> last_part(kv::error end) const override {
        if (end != kv::error::none) {
            return std::nullopt;
        }
        return fmt::format(
            "\n"
            R"(],"header":{{"cluster_id":{},"member_id":{},"revision":{},"raft_term":{}}},)"
            "\"count\":{}}}\n",
            header_.cluster_id,
            header_.member_id,
            header_.revision,
            header_.raft_term,
            count_
        );
    }

    bytes_view opening_ = R"({"kvs":[)"; ///< empty once it is sent
    kv::response_header header_;
    std::size_t count_ = 0;
};

void export_keys(local_calls& calls, const routed_request& asked) {
    const prefix_range keys{asked.asked()};
    const kv::range_request range{keys.key, keys.range_end};
    std::make_shared<key_export>(calls, asked)->begin(kv::method::range_stream, kv::encode(range));
}

} // namespace

void add_key_export_route(route_table& to, local_calls& calls) {
    const auto serve = std::bind_front(export_keys, std::ref(calls));
    to.add({"GET", "/v1/key-export", operation::read_status, serve});
}

} // namespace conclave::admin
