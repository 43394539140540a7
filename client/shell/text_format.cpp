/// The output for people.
#include "client/shell/access_text.hpp"
#include "client/shell/data_text.hpp"
#include "client/shell/format.hpp"
#include "client/shell/quota_text.hpp"
#include "client/shell/stat_text.hpp"
#include "client/shell/table.hpp"

#include <conclave/client/error.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

namespace conclave::shell {

namespace {

std::string plural(std::int64_t count, std::string_view one, std::string_view many) {
    return fmt::format("{} {}", count, count == 1 ? one : many);
}

std::string stat_lines(const client::node_stat& stat, const style& with) {
    const auto line = [&](std::string_view label, const std::string& text) {
        return with.paint(padded(label, 10), emphasis::faint) + text + '\n';
    };
    std::string text = line(
        "created", fmt::format("{}  zxid {}", time_text(stat.ctime), text::hex(stat.czxid.value))
    );
    text += line(
        "modified", fmt::format("{}  zxid {}", time_text(stat.mtime), text::hex(stat.mzxid.value))
    );
    text += line(
        "data",
        fmt::format("{}, version {}", plural(stat.data_length, "byte", "bytes"), stat.version.value)
    );
    text += line(
        "children",
        fmt::format(
            "{}, version {}  zxid {}",
            stat.num_children,
            stat.cversion.value,
            text::hex(stat.pzxid.value)
        )
    );
    text += line("acl", fmt::format("version {}", stat.aversion.value));
    if (stat.ephemeral_owner != session_id{}) {
        text += line("ephemeral", fmt::format("session {}", text::hex(stat.ephemeral_owner.value)));
    }
    return text;
}

std::string limit_text(std::int64_t limit) {
    return limit < 0 ? "-" : fmt::format("{}", limit);
}

emphasis colour_of(client::watch_event::kind kind) {
    switch (kind) {
    case client::watch_event::kind::created:
        return emphasis::good;
    case client::watch_event::kind::deleted:
        return emphasis::bad;
    default:
        return emphasis::notice;
    }
}

std::string_view event_words(client::watch_event::kind kind) {
    switch (kind) {
    case client::watch_event::kind::created:
        return "created";
    case client::watch_event::kind::deleted:
        return "deleted";
    case client::watch_event::kind::data_changed:
        return "changed";
    case client::watch_event::kind::children_changed:
        return "children";
    case client::watch_event::kind::restored:
        return "restored";
    }
    return "unknown";
}

class text_renderer {
public:
    explicit text_renderer(const page& on) : on_(on) {}

    std::string operator()(const answer::created& told) const {
        return fmt::format("created {}\n", on_.colours.paint(told.path, emphasis::name));
    }

    std::string operator()(const answer::node_value& told) const {
        return data_text(told) + (told.stat ? stat_lines(*told.stat, on_.colours) : std::string{});
    }

    std::string operator()(const answer::node_status& told) const {
        return stat_lines(told.stat, on_.colours);
    }

    std::string operator()(const answer::name_list& told) const {
        return in_columns(told.names, on_.width, on_.colours) +
               (told.stat ? stat_lines(*told.stat, on_.colours) : std::string{});
    }

    std::string operator()(const answer::found_path& told) const { return told.path + '\n'; }

    std::string operator()(const answer::tree_node& told) const {
        std::string text = on_.colours.paint(told.branch, emphasis::faint) +
                           on_.colours.paint(told.name, emphasis::name);
        if (!told.remark.empty()) {
            text += "  " + on_.colours.paint(told.remark, emphasis::faint);
        }
        return text + '\n';
    }

    std::string operator()(const answer::access_list& told) const {
        std::vector<std::vector<std::string>> rows;
        for (const client::acl_entry& entry : told.entries) {
            rows.push_back(
                {shown(entry.who.scheme), shown(entry.who.id), permissions_text(entry.permissions)}
            );
        }
        return aligned_table({"scheme", "id", "permissions"}, rows, on_.colours) +
               (told.stat ? stat_lines(*told.stat, on_.colours) : std::string{});
    }

    std::string operator()(const answer::number& told) const {
        return fmt::format("{}\n", told.value);
    }

    std::string operator()(const answer::identities& told) const {
        std::vector<std::vector<std::string>> rows;
        for (const identity& each : told.who) {
            rows.push_back({shown(each.scheme), shown(each.id)});
        }
        return aligned_table({"scheme", "user"}, rows, on_.colours);
    }

    std::string operator()(const answer::quota_report& told) const {
        if (!told.limits) {
            return fmt::format("{} has no quota\n", told.path);
        }
        const quota_figures limits = parse_quota(*told.limits);
        const quota_figures use = parse_quota(told.use);
        std::vector<std::vector<std::string>> budget;
        for (const budget_field& each : budget_fields) {
            if (limits.*each.figure >= each.least) {
                budget.push_back({std::string{each.label}, limit_text(limits.*each.figure)});
            }
        }
        std::string budget_table =
            budget.empty()
                ? ""
                : aligned_table({told.path, "limit on each server"}, budget, on_.colours);
        if (told.use.empty() && !budget.empty()) { // of keys
            return budget_table;
        }
        return aligned_table(
                   {told.path, "used", "soft limit", "hard limit"},
                   {{"nodes",
                     limit_text(use.count),
                     limit_text(limits.count),
                     limit_text(limits.count_hard_limit)},
                    {"bytes",
                     limit_text(use.bytes),
                     limit_text(limits.bytes),
                     limit_text(limits.byte_hard_limit)}},
                   on_.colours
               ) +
               budget_table;
    }

    std::string operator()(const answer::named_text& told) const {
        return told.text + (told.text.empty() || told.text.ends_with('\n') ? "" : "\n") +
               (told.stat ? stat_lines(*told.stat, on_.colours) : std::string{});
    }

    std::string operator()(const answer::done& told) const {
        return told.sentence.empty() ? std::string{} : told.sentence + '\n';
    }

    std::string operator()(const answer::table& told) const {
        return aligned_table(told.columns, told.rows, on_.colours);
    }

    std::string operator()(const answer::document& told) const { return told.json + '\n'; }

    std::string operator()(const answer::difference& told) const {
        const emphasis colour = told.side == '<'   ? emphasis::bad
                                : told.side == '>' ? emphasis::good
                                                   : emphasis::notice;
        const std::string line = fmt::format("{} {}", told.side, told.path);
        return on_.colours.paint(line, colour) + (told.what.empty() ? "" : "  " + told.what) + '\n';
    }

    std::string operator()(const answer::event& told) const {
        const std::string_view words = event_words(told.what.what);
        std::string text =
            on_.colours.paint(padded(words, 8), colour_of(told.what.what)) + "  " + told.what.path;
        if (told.what.at.value != 0) {
            text +=
                "  " + on_.colours.paint(
                           fmt::format("zxid {}", text::hex(told.what.at.value)), emphasis::faint
                       );
        }
        return text + (told.remark.empty() ? "" : "  ") + told.remark + '\n';
    }

private:
    /// Text of other programs must not move the cursor.
    [[nodiscard]] std::string shown(const std::string& text) const {
        return on_.width == 0 || is_presentable(text) ? text : text::printable(text);
    }

    /// On a terminal, data with control characters is shown as a hex dump.
    [[nodiscard]] std::string data_text(const answer::node_value& node) const {
        if (node.form == answer::data_form::raw) {
            return node.data;
        }
        if (node.is_null) {
            return on_.colours.paint("null", emphasis::faint) + '\n';
        }
        if (node.form == answer::data_form::base64) {
            return base64(node.data) + '\n';
        }
        const bool is_terminal = on_.width > 0;
        if (node.form == answer::data_form::hex_dump ||
            (is_terminal && !is_presentable(node.data))) {
            return hex_dump(node.data) + '\n';
        }
        return node.data + '\n';
    }

    const page& on_;
};

std::string_view sentence_for(errc code) {
    switch (code) {
    case errc::no_node:
        return "there is no such node";
    case errc::node_exists:
        return "the node already exists";
    case errc::not_empty:
        return "the node has children; use rm -r to delete them too";
    case errc::bad_version:
        return "version mismatch: the node has another version (see stat)";
    case errc::no_auth:
        return "permission denied: not permitted by the ACL or by a grant of conclave cert; "
               "authenticate with addauth or --auth";
    case errc::auth_failed:
        return "authentication failed: the server rejected these credentials";
    case errc::session_closed_require_auth:
        return "the server requires authentication; use --auth or --login";
    case errc::no_children_for_ephemerals:
        return "ephemeral nodes cannot have children";
    case errc::invalid_acl:
        return "invalid ACL: unknown scheme, invalid id, or scheme auth without addauth";
    case errc::bad_arguments:
        return "invalid arguments: the server rejected them";
    case errc::not_read_only:
        return "the server is read-only, because it has no quorum";
    case errc::session_expired:
        return "the session has expired";
    case errc::connection_loss:
        return "connection lost; the request may or may not have been executed";
    case errc::operation_timeout:
        return "timed out; the request may or may not have been executed";
    case errc::unimplemented:
        return "the server does not support this operation, or it is disabled there";
    case errc::no_watcher:
        return "there is no such watch";
    case errc::reconfig_disabled:
        return "reconfig is disabled on the server (reconfigEnabled); set reconfigEnabled=true on "
               "all servers, and restart them";
    case errc::reconfig_in_progress:
        return "another reconfig is in progress; try again later";
    case errc::new_config_no_quorum:
        return "no quorum of the new configuration is connected and up to date";
    case errc::quota_exceeded:
        return "quota exceeded; use listquota to show it, or tenant list for the limits of a "
               "tenant";
    case errc::throttled:
        return "the server is overloaded; try again later";
    default:
        return {};
    }
}

} // namespace

std::string render_as_text(const any_answer& told, const page& on) {
    return std::visit(text_renderer{on}, told);
}

std::string describe_error(const std::error_code& error) {
    if (error.category() == protocol_category()) {
        const auto code = static_cast<errc>(error.value());
        const std::string_view sentence = sentence_for(code);
        return sentence.empty() ? fmt::format("the server reported {}", name(code))
                                : std::string{sentence};
    }
    if (error == client::error::request_too_large) {
        return "connection lost: the request is probably larger than a server accepts "
               "(jute.maxbuffer, 1 MiB by default). Raise that on all servers. If it is large "
               "enough, the request may or may not have been executed";
    }
    if (error.category().name() == std::string_view{"asio.ssl.stream"}) {
        return "the server closed the connection during the TLS handshake; is this its TLS port, "
               "and does the tenant of the certificate exist?";
    }
    const std::string message = error.message();
    if (message.find("alert certificate required") != std::string::npos) {
        return message + "; pass a client certificate with --tls-certificate and --tls-key";
    }
    if (message.starts_with("certificate verify failed")) {
        return message + "; check the host name, and pass the server's CA with --tls-ca";
    }
    return message;
}

std::string describe_unreachable(std::string_view servers, const std::error_code& error) {
    // Nothing was requested yet, so nothing can have been executed.
    const std::string why =
        error == errc::connection_loss ? "no answer within the time limit" : describe_error(error);
    // The admin endpoint, the port for etcd clients and those for other servers answer like this,
    // and so do a port with TLS and a server without a leader.
    const bool is_other_port =
        error == client::error::bad_reply || error == client::error::server_hung_up;
    return fmt::format(
        "cannot reach {}: {}{}",
        servers,
        why,
        is_other_port
            ? "; is this the port for ZooKeeper clients, usually 2181? A port with TLS "
              "needs --tls-ca, or an @ENSEMBLE with that setting. A server without a leader "
              "also closes the connection: see conclave why no-leader"
            : ""
    );
}

std::string describe(const failure& what) {
    if (!what.text.empty() || !what.error) {
        return what.text;
    }
    if (what.error == std::errc::interrupted) {
        return "interrupted";
    }
    if (what.error == errc::no_node && what.path == "/") {
        return "/: there is no such node; the root path (chroot) in the list of servers is missing";
    }
    const std::string sentence = describe_error(what.error);
    return what.path.empty() ? sentence : fmt::format("{}: {}", what.path, sentence);
}

unexpected<failure> with_sequel(failure what, std::string_view sentence) {
    what.text = fmt::format("{}. {}", describe(what), sentence);
    return unexpected{std::move(what)};
}

} // namespace conclave::shell
