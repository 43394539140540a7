/// One node at a time.
#include "client/shell/access_text.hpp"
#include "client/shell/arguments.hpp"
#include "client/shell/commands/options.hpp"
#include "client/shell/data_text.hpp"
#include "client/shell/shell.hpp"

#include <conclave/path.hpp>
#include <conclave/protocol.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <limits>

namespace conclave::shell::commands {

namespace operation = client::operation;

namespace {

outcome<create_mode> create_mode_of(const arguments& given, bool has_ttl) {
    const bool is_ephemeral = given.has("e");
    const bool is_sequential = given.has("s");
    const bool is_container = given.has("c");
    if (is_container && (is_ephemeral || is_sequential)) {
        return misused(
            "-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential."
        );
    }
    if (has_ttl && is_ephemeral) {
        return misused("TTLs cannot be used with Ephemeral znodes");
    }
    if (has_ttl && is_container) {
        return misused("TTLs cannot be used with Container znodes");
    }
    if (has_ttl) {
        return is_sequential ? create_mode::persistent_sequential_ttl : create_mode::persistent_ttl;
    }
    if (is_ephemeral) {
        return is_sequential ? create_mode::ephemeral_sequential : create_mode::ephemeral;
    }
    return is_container    ? create_mode::container
           : is_sequential ? create_mode::persistent_sequential
                           : create_mode::persistent;
}

outcome<client::create_options> options_of(const arguments& given) {
    const auto ttl_ms = given.number(
        "t",
        std::numeric_limits<std::int64_t>::min(),
        std::numeric_limits<std::int64_t>::max(),
        "-t argument must be a long value"
    );
    if (!ttl_ms) {
        return unexpected{ttl_ms.error()};
    }
    const auto mode = create_mode_of(given, ttl_ms->has_value());
    if (!mode) {
        return unexpected{mode.error()};
    }
    client::create_options options{*mode};
    if (*ttl_ms) {
        if (**ttl_ms <= 0 || **ttl_ms > ttl_max_ms) {
            return misused(
                fmt::format("ttl must be positive and cannot be larger than: {}", ttl_max_ms)
            );
        }
        options.with_ttl(std::chrono::milliseconds{**ttl_ms});
    }
    if (given.count() > 2) {
        auto entries = parse_acl(given.word(2));
        if (!entries) {
            return unexpected{entries.error()};
        }
        options.with_acl(*std::move(entries));
    }
    return options;
}

/// The nodes above `path` that do not exist, from the top.
std::vector<std::string> missing_ancestors(shell& in, const std::string& path) {
    std::vector<std::string> ancestors;
    std::vector<operation::exists> questions;
    for (std::string each{path::parent_of(path)}; each.size() > 1;
         each = std::string{path::parent_of(each)}) {
        ancestors.push_back(each);
        questions.push_back({each});
    }
    const auto replies = in.server().ask_all(std::move(questions));
    std::vector<std::string> missing;
    for (std::size_t at = ancestors.size(); at-- > 0;) {
        if (replies[at] && !replies[at]->has_value()) {
            missing.push_back(std::move(ancestors[at]));
        }
    }
    return missing;
}

/// Creates the missing parents of a node. They get its ACL, because the parent's ACL decides who
/// may delete and replace a node.
class parent_maker {
public:
    parent_maker(shell& in, std::optional<client::acl> given) : in_(in), given_(std::move(given)) {}

    outcome<> create_above(const std::string& path) {
        const std::vector<std::string> missing = missing_ancestors(in_, path);
        if (!given_) {
            return create_all(missing, client::create_options{create_mode::persistent});
        }
        // The given ACL need not let the creator add a child.
        auto made = create_all(missing, given_with(client::creator_acl().front()));
        if (made || made.error().error != errc::invalid_acl) {
            return made;
        }
        // No ACL can name a client without a login, so all may add children until `finish`.
        is_provisional_ = true;
        client::acl_entry anyone = client::open_acl().front();
        anyone.permissions = permission::create | permission::admin;
        return create_all(missing, given_with(anyone));
    }

    /// Call it after the node's creation, also after a failure.
    outcome<> finish() {
        outcome<> finished;
        for (const std::string& each : provisional_) {
            // The version reveals a client that has changed the ACL in the meantime.
            const auto set =
                in_.server().ask(operation::set_acl{each, *given_, client::acl_version{0}});
            if (!set && finished) {
                finished = with_sequel(failed_with(set.error(), each).error, "Check its ACL");
            }
        }
        return finished;
    }

private:
    [[nodiscard]] client::create_options given_with(const client::acl_entry& more) const {
        client::acl entries = *given_;
        if (std::ranges::count(entries, more) == 0) {
            entries.push_back(more);
        }
        return client::create_options{create_mode::persistent}.with_acl(std::move(entries));
    }

    /// Another client may create a parent in the meantime.
    outcome<> create_all(const std::vector<std::string>& paths, const client::create_options& how) {
        std::vector<operation::create> parents;
        parents.reserve(paths.size());
        for (const std::string& each : paths) {
            parents.push_back({each, std::nullopt, how});
        }
        const auto replies = in_.server().ask_all(std::move(parents));
        for (std::size_t at = 0; at < replies.size(); ++at) {
            if (!replies[at] && replies[at].error() != errc::node_exists) {
                return failed_with(replies[at].error(), paths[at]);
            }
            if (replies[at] && is_provisional_) {
                provisional_.push_back(paths[at]);
            }
        }
        return {};
    }

    shell& in_;
    std::optional<client::acl> given_;
    bool is_provisional_ = false;
    std::vector<std::string> provisional_; ///< the parents whose ACL is still too wide
};

unexpected<failure> missing_parent(shell& in, const std::string& path) {
    const std::error_code error = make_error_code(errc::no_node);
    const std::vector<std::string> missing = missing_ancestors(in, path);
    if (missing.empty()) { // the root path of the servers
        return failed_with(error, "/");
    }
    return unexpected{failure{
        exit_code::no_node,
        fmt::format(
            "{}: the parent node {} does not exist; create -p makes missing parents",
            path,
            missing.front()
        ),
        error,
        path}};
}

answer::data_form form_of(const arguments& given) {
    return given.has("b")   ? answer::data_form::base64
           : given.has("x") ? answer::data_form::hex_dump
           : given.has("n") ? answer::data_form::raw
                            : answer::data_form::text;
}

} // namespace

outcome<> create(shell& in, const arguments& given) {
    const auto options = options_of(given);
    if (!options) {
        return unexpected{options.error()};
    }
    const std::string& path = given.word(0);
    std::optional<bytes> data;
    if (given.count() > 1) {
        data = given.word(1);
    }
    parent_maker parents{
        in, given.count() > 2 ? std::optional{*parse_acl(given.word(2))} : std::nullopt};
    if (auto above = given.has("p") ? parents.create_above(path) : outcome<>{}; !above) {
        static_cast<void>(parents.finish()); // the first failure says more
        return above;
    }
    auto made = in.server().ask(operation::create{path, std::move(data), *options});
    if (auto finished = parents.finish(); !finished) {
        return finished;
    }
    if (!made && made.error() == errc::no_node && !in.is_zkcli()) {
        return missing_parent(in, path);
    }
    if (!made) {
        return failed_with(made.error(), path);
    }
    in.print(answer::created{made->path});
    return {};
}

outcome<> get(shell& in, const arguments& given) {
    const std::string& path = given.word(0);
    auto node = read_node<operation::get, operation::get_and_watch>(
        in, path, watch_target::data, wants_watch(in, given, "get [-s] [-w] path")
    );
    if (!node) {
        return unexpected{node.error()};
    }
    in.print(answer::node_value{
        path,
        std::move(node->data),
        node->is_null,
        form_of(given),
        given.has("s") ? std::optional{node->stat} : std::nullopt});
    return {};
}

outcome<> set(shell& in, const arguments& given) {
    const auto version = version_option(given);
    if (!version) {
        return unexpected{version.error()};
    }
    const std::string& path = given.word(0);
    std::optional<bytes> data = given.word(1);
    if (given.has("b")) {
        data = parse_base64(given.word(1));
        if (!data) {
            return misused("the data is not valid base64");
        }
    }
    const auto stat =
        in.server().ask(operation::set{path, std::move(data), client::data_version{*version}});
    if (!stat) {
        return failed_with(stat.error(), path);
    }
    if (given.has("s")) {
        in.print(answer::node_status{path, *stat});
    }
    return {};
}

outcome<> remove(shell& in, const arguments& given) {
    auto version = version_option(given);
    if (in.is_zkcli() && given.count() > 1) {
        in.output().remark("'delete path [version]' has been deprecated. Please use 'delete [-v "
                           "version] path' instead.");
        version = version_of(given.word(1));
    }
    if (!version) {
        return unexpected{version.error()};
    }
    const std::string& path = given.word(0);
    const auto removed = in.server().ask(operation::remove{path, client::data_version{*version}});
    return removed ? outcome<>{} : outcome<>{failed_with(removed.error(), path)};
}

outcome<> stat(shell& in, const arguments& given) {
    const std::string& path = given.word(0);
    const auto found = read_node<operation::exists, operation::exists_and_watch>(
        in, path, watch_target::data, wants_watch(in, given, "stat [-w] path")
    );
    if (!found) {
        return unexpected{found.error()};
    }
    if (!*found) {
        return failed_with(make_error_code(errc::no_node), path);
    }
    in.print(answer::node_status{path, **found});
    return {};
}

outcome<> sync(shell& in, const arguments& given) {
    const auto synced = in.server().ask(operation::sync{given.word(0)});
    if (!synced) {
        return failed_with(synced.error(), given.word(0));
    }
    in.print(answer::done{in.is_zkcli() ? "Sync is OK" : ""});
    return {};
}

} // namespace conclave::shell::commands
