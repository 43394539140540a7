#include "server/tools/from_etcd/member_history.hpp"

#include "server/tools/from_etcd/stored_fields.hpp"

#include <conclave/checksum.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>

namespace conclave::migration {

namespace {

using nlohmann::json;

struct snap_file {
    std::uint32_t checksum{};
    bytes_view content;

    static void fields(auto& archive, auto& message) {
        archive(1, "crc", message.checksum);
        archive(2, "data", message.content);
    }
};

struct snap_metadata {
    std::uint64_t index{};

    static void fields(auto& archive, auto& message) { archive(2, "index", message.index); }
};

struct snap_content {
    bytes_view store; ///< the v2 store as JSON; from 3.6 on it holds only the members
    std::optional<snap_metadata> metadata;

    static void fields(auto& archive, auto& message) {
        archive(1, "data", message.store);
        archive(2, "metadata", message.metadata);
    }
};

enum class change_type : std::int32_t { add, remove, update, add_learner };

struct member_change {
    change_type type{};
    std::uint64_t id{};
    bytes_view member; ///< JSON

    static void fields(auto& archive, auto& message) {
        archive(2, "type", message.type);
        archive(3, "node_id", message.id);
        archive(4, "context", message.member);
    }
};

/// Up to 3.5, a member publishes its name with a request of the v2 API.
struct v2_publication {
    static constexpr bytes_view prefix = "/0/members/";
    static constexpr bytes_view suffix = "/attributes";

    bytes_view path;
    bytes_view attributes; ///< JSON

    static void fields(auto& archive, auto& message) {
        archive(3, "Path", message.path);
        archive(4, "Val", message.attributes);
    }

    [[nodiscard]] bool is_valid() const {
        return path.starts_with(prefix) && path.ends_with(suffix);
    }
};

struct published_attributes {
    bytes_view name;

    static void fields(auto& archive, auto& message) { archive(1, "name", message.name); }
};

struct published_member {
    std::uint64_t id{};
    std::optional<published_attributes> attributes;

    static void fields(auto& archive, auto& message) {
        archive(1, "member_ID", message.id);
        archive(2, "member_attributes", message.attributes);
    }
};

struct v3_publication {
    std::optional<published_member> member;

    static void fields(auto& archive, auto& message) {
        archive(1301, "cluster_member_attr_set", message.member);
    }
};

/// Reads the hexadecimal number at the beginning.
std::uint64_t parse_member_id(bytes_view text) {
    std::uint64_t id = 0;
    if (std::from_chars(text.data(), text.data() + text.size(), id, 16).ec != std::errc{}) {
        refuse<damage>("the id of a member is not a number");
    }
    return id;
}

/// Returns a node of the v2 store that has no children if there is none of that name.
const json& child_of(const json& node, const char* name) {
    static const json missing{{"Children", nullptr}, {"Value", "{}"}};
    const json& children = node.at("Children");
    return children.contains(name) ? children.at(name) : missing;
}

json value_of(const json& node) {
    return json::parse(node.at("Value").get<std::string>());
}

etcd_member member_from(std::uint64_t id, const json& described) {
    const auto urls = described.find("peerURLs");
    return {
        id,
        described.value("name", ""),
        urls != described.end() && !urls->is_null() ? urls->get<std::vector<std::string>>()
                                                    : std::vector<std::string>{},
        described.value("isLearner", false)};
}

void reading_json(function_ref<void()> read) {
    try {
        read();
    } catch (const json::exception&) {
        refuse<damage>("the description of a member cannot be decoded");
    }
}

} // namespace

bool publishes_member(bytes_view request) {
    return kv::decode<v3_publication>(request).value_or(v3_publication{}).member.has_value() ||
           kv::decode<v2_publication>(request).value_or(v2_publication{}).is_valid();
}

void member_history::load(bytes_view raft_snapshot) {
    const auto file = decoded<snap_file>(raft_snapshot, "the snapshot of Raft");
    if (crc32c(file.content) != file.checksum) {
        refuse<damage>("its checksum does not match");
    }
    const auto content = decoded<snap_content>(file.content, "the snapshot of Raft");
    index_ = content.metadata.value_or(snap_metadata{}).index;
    reading_json([&] { load_store(content.store); });
}

void member_history::load_store(bytes_view store) {
    const json whole = json::parse(store);
    const json& cluster = child_of(whole.at("Root"), "0");
    for (const auto& each : child_of(cluster, "members").at("Children").items()) {
        const std::uint64_t id = parse_member_id(each.key());
        members_[id] = member_from(id, value_of(child_of(each.value(), "raftAttributes")));
        members_[id].name = value_of(child_of(each.value(), "attributes")).value("name", "");
    }
    for (const auto& each : child_of(cluster, "removed_members").at("Children").items()) {
        removed_.insert(parse_member_id(each.key()));
    }
}

void member_history::apply(
    std::uint64_t index,
    const member_entry& entry,
    function_ref<bool(std::uint64_t id)> admits_learner
) {
    reading_json([&] {
        if (index > index_) {
            entry.changes_members ? change(entry.content, admits_learner) : publish(entry.content);
        } else if (entry.changes_members) {
            take_missing_name(entry.content);
        }
    });
}

/// A restore writes the names only into the log, and not into its snapshot.
void member_history::take_missing_name(bytes_view encoded) {
    const auto asked = decoded<member_change>(encoded, "a change of the members");
    const auto present = members_.find(asked.id);
    if (asked.type == change_type::add && present != members_.end() &&
        present->second.name.empty()) {
        present->second.name = json::parse(asked.member).value("name", "");
    }
}

void member_history::change(
    bytes_view encoded, function_ref<bool(std::uint64_t id)> admits_learner
) {
    const auto asked = decoded<member_change>(encoded, "a change of the members");
    const auto present = members_.find(asked.id);
    if (asked.type == change_type::remove) {
        if (members_.erase(asked.id) != 0) {
            removed_.insert(asked.id);
        }
        return;
    }
    const json described = json::parse(asked.member);
    const etcd_member member = member_from(asked.id, described);
    const bool is_promotion = described.value("isPromote", false);
    if (present == members_.end()) {
        const bool adds = asked.type != change_type::update && !is_promotion;
        if (adds && !removed_.contains(asked.id) && !has_taken_url(member) &&
            (!member.is_learner || admits_learner(asked.id))) {
            members_.emplace(asked.id, member);
        }
    } else if (is_promotion) {
        present->second.is_learner = false;
    } else if (asked.type == change_type::update && !has_taken_url(member)) {
        present->second.peer_urls = member.peer_urls;
    }
}

void member_history::publish(bytes_view request) {
    const auto rename = [this](std::uint64_t id, bytes_view name) {
        if (const auto found = members_.find(id); found != members_.end()) {
            found->second.name = name;
        }
    };
    if (const auto v3 = kv::decode<v3_publication>(request); v3 && v3->member) {
        rename(v3->member->id, v3->member->attributes.value_or(published_attributes{}).name);
    } else if (const auto v2 = kv::decode<v2_publication>(request); v2 && v2->is_valid()) {
        rename(
            parse_member_id(v2->path.substr(v2_publication::prefix.size())),
            json::parse(v2->attributes).value("name", "")
        );
    }
}

bool member_history::has_taken_url(const etcd_member& which) const {
    return std::ranges::any_of(members_, [&](const auto& other) {
        const std::vector<std::string>& urls = other.second.peer_urls;
        return other.first != which.id &&
               std::ranges::find_first_of(urls, which.peer_urls) != urls.end();
    });
}

std::vector<etcd_member> member_history::members() const {
    std::vector<etcd_member> all;
    all.reserve(members_.size());
    for (const auto& [id, each] : members_) {
        all.push_back(each);
    }
    return all;
}

} // namespace conclave::migration
