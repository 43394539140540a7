#include "server/core/zookeeper/tree/access_control.hpp"

#include "server/core/access/decision.hpp"
#include "server/core/zookeeper/tree/ip_range.hpp"

#include <algorithm>
#include <unordered_set>

namespace conclave::tree {

namespace {

constexpr acl_record open_entry{permission::all, "world", "anyone"};

/// Visits the entries of an encoded list until the visitor returns false. Stored lists are well
/// formed: `make_acl` wrote them and the record's checksum covers them.
template <class Visitor>
void for_each_entry(bytes_view acl, Visitor visit) {
    jute::reader in{acl};
    std::int32_t count = 0;
    in(count);
    for (std::int32_t index = 0; index < count; ++index) {
        std::int32_t permissions = 0;
        bytes_view scheme;
        bytes_view id;
        in(permissions, scheme, id);
        if (!in.ok() || !visit(permissions, scheme, id)) {
            return;
        }
    }
}

/// Compares the entries of one list with the identities, in a time that does not follow from the
/// product of their numbers.
class entry_matcher {
public:
    entry_matcher(const identities& who, const access_settings& settings)
        : who_(who), settings_(settings) {}

    bool matches(bytes_view scheme, bytes_view id) {
        if (scheme == "world") {
            return id == "anyone";
        }
        if (scheme == "ip") {
            return matches_ip(id);
        }
        if ((scheme == "digest" && !settings_.digest_enabled) || !may_have(id, scheme)) {
            return false;
        }
        return std::ranges::any_of(who_, [&](const identity& one) {
            // As in ZooKeeper, the SASL user "super" matches every entry of its scheme.
            return one.scheme == scheme &&
                   (one.id == id || (scheme == "sasl" && one.id == "super"));
        });
    }

private:
    bool matches_ip(bytes_view range_text) {
        if (!addresses_) {
            addresses_.emplace();
            for (const identity& one : who_) {
                if (const auto address =
                        one.scheme == "ip" ? ip_range::parse(one.id) : std::nullopt) {
                    addresses_->push_back(*address);
                }
            }
        }
        const std::optional<ip_range> range = ip_range::parse(range_text);
        return range && std::ranges::any_of(*addresses_, [&](const ip_range& each) {
                   return range->contains(each);
               });
    }

    bool may_have(bytes_view id, bytes_view scheme) {
        constexpr std::size_t scanned_count_max = 256;
        if ((scanned_count_ += who_.size()) <= scanned_count_max) {
            return true;
        }
        if (ids_.empty()) {
            std::ranges::for_each(who_, [this](const identity& one) { ids_.insert(one.id); });
        }
        return ids_.contains(id) || (scheme == "sasl" && ids_.contains("super"));
    }

    const identities& who_;
    const access_settings& settings_;
    std::optional<std::vector<ip_range>> addresses_;
    std::unordered_set<bytes_view> ids_;
    std::size_t scanned_count_ = 0;
};

} // namespace

bool is_allowed(
    bytes_view acl, std::int32_t needed, const identities& who, const access_settings& settings
) {
    if (acl.empty() || settings.skip_acl || access::is_super_user(who)) {
        return true;
    }
    bool is_empty = true;
    bool is_granted = false;
    entry_matcher matcher{who, settings};
    for_each_entry(acl, [&](std::int32_t permissions, bytes_view scheme, bytes_view id) {
        is_empty = false;
        is_granted = (permissions & needed) != 0 && matcher.matches(scheme, id);
        return !is_granted;
    });
    return is_granted || is_empty;
}

void append_acl(bytes& out, bytes_view acl, bool redact) {
    jute::writer to{out};
    if (acl.empty()) {
        to(std::int32_t{1}, open_entry);
        return;
    }
    if (!redact) {
        out.append(acl);
        return;
    }
    const std::size_t count_position = to.position();
    std::int32_t count = 0;
    to(count);
    for_each_entry(acl, [&](std::int32_t permissions, bytes_view scheme, bytes_view id) {
        ++count;
        if (scheme == "digest" && id.find(':') != bytes_view::npos) {
            to(permissions, scheme, bytes{id.substr(0, id.find(':'))} + ":x");
        } else {
            to(permissions, scheme, id);
        }
        return true;
    });
    to.patch_int(count_position, count);
}

} // namespace conclave::tree
