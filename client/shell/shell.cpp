#include "client/shell/shell.hpp"

#include "client/shell/child_process.hpp"
#include "client/shell/path_text.hpp"
#include "client/shell/tenant_choice.hpp"

#include <fmt/format.h>

#include <stdexcept>

namespace conclave::shell {

shell::shell(event_loop& loop, screen& output, shell_settings chosen)
    : loop_(loop)
    , output_(output)
    , chosen_(std::move(chosen))
    , watches_(
          loop.context(),
          [this](const client::watch_event& event) { on_event(event); },
          [this](std::string_view sentence) {
              output_.interject_text(std::string{sentence} + '\n');
          }
      ) {}

shell::~shell() = default;

outcome<> shell::connect(std::string servers) {
    if (servers != chosen_.servers()) { // kv must not reach the ensemble that was left
        chosen_.etcd.clear();
    }
    chosen_.session.servers = std::move(servers);
    identities_.clear(); // they are not for other servers
    here_ = "/";
    tenant_of_servers_.clear();
    is_tenant_checked_ = false;
    return begin_session();
}

outcome<> shell::begin_session() {
    watches_.clear();
    was_open_ = false;
    client::settings settings = chosen_.session;
    settings.auth.insert(settings.auth.end(), identities_.begin(), identities_.end());
    try {
        connection_ = std::make_unique<connection>(loop_, settings, chosen_.operation_limit);
    } catch (const std::invalid_argument& wrong) {
        return misused(wrong.what());
    }
    connection_->on_state([this](client::session_state state) { on_state(state); });
    connection_->on_slow([this] { tell_waiting(); });
    connection_->open();
    return {};
}

/// Only while there is no server: a server that takes its time is another matter.
void shell::tell_waiting() {
    const client::session_state state = connection_->state();
    if (state != client::session_state::connecting && state != client::session_state::suspended) {
        return;
    }
    const std::error_code last = connection_->session().last_connection_error();
    output_.show_progress(fmt::format(
        "waiting for a server ({}{}); Ctrl-C gives up",
        chosen_.servers(),
        last ? ": " + last.message() : std::string{}
    ));
}

outcome<> shell::await_connected(std::chrono::milliseconds limit) {
    const std::error_code failed = connection_->await_open(limit);
    if (!failed) {
        was_open_ = true;
        return {};
    }
    const std::string reason = connection_->session().last_login_error();
    // The first step of a login precedes the session, so no server has rejected this one.
    if (is_zkcli() && chosen_.is_login_optional && failed == errc::auth_failed &&
        std::holds_alternative<client::kerberos_login>(chosen_.session.sasl) &&
        connection_->session().key().id == session_id{}) {
        loop_.run_ready(); // for the event AuthFailed
        output_.remark("continuing without a login: " + reason);
        chosen_.session.sasl = {};
        const outcome<> begun = begin_session();
        return begun ? await_connected(limit) : begun;
    }
    if (!reason.empty() && failed != std::errc::interrupted) {
        return unexpected{failure{
            exit_code::not_permitted,
            "login failed: " + reason,
            make_error_code(errc::auth_failed),
            {}}};
    }
    if (is_zkcli() || failed == std::errc::interrupted) {
        return failed_with(failed, {});
    }
    return unexpected{failure{
        exit_code_of(failed) == exit_code::not_permitted ? exit_code::not_permitted
                                                         : exit_code::not_connected,
        describe_unreachable(chosen_.servers(), failed),
        failed,
        {}}};
}

outcome<> shell::renew_session() {
    output_.remark(
        "the session has ended, and its ephemeral nodes and watches with it; opening a new one"
    );
    return begin_session();
}

outcome<> shell::must_be_in_tenant() {
    auto checked = is_tenant_checked_ ? outcome<>{} : check_tenant(*this);
    is_tenant_checked_ = checked.has_value();
    return checked;
}

outcome<> shell::must_be_connected() {
    if (!connection_) {
        return failed_as(exit_code::not_connected, "not connected; use connect HOST:PORT");
    }
    if (auto checked = must_be_in_tenant(); !checked) {
        return checked;
    }
    const bool is_lost = connection_->state() == client::session_state::lost;
    // A failed login is tried again: the user may have run kinit since then.
    const bool has_login_failed = !connection_->session().last_login_error().empty();
    if ((was_open_ || has_login_failed) && is_lost && !is_zkcli()) {
        if (auto opened = renew_session(); !opened) {
            return opened;
        }
    }
    return was_open_ ? outcome<>{} : await_connected(chosen_.open_limit);
}

outcome<int> shell::run_other(const std::vector<std::string>& words) {
    output_.flush();
    output_.hold();
    const auto ended = run_in_foreground(loop_, words);
    output_.release();
    if (!ended) {
        return unexpected{ended.error()};
    }
    has_quit_ = has_quit_ || ended->must_quit;
    return ended->code;
}

void shell::go_to(std::string path) {
    here_ = std::move(path);
    takes_relative_paths_ = true;
}

std::string shell::whole_path(const std::string& written) const {
    if (!written.empty() && written.front() != '/') {
        return absolute_path(here_, written);
    }
    const bool has_end = written.size() > 1 && written.ends_with('/');
    return has_end ? written.substr(0, written.size() - 1) : written;
}

void shell::close() {
    if (connection_) {
        watches_.clear();
        loop_.forget_interrupt(); // closing is what comes of it
        connection_->close();
        loop_.run_ready();
        connection_.reset();
        was_open_ = false;
    }
}

void shell::on_event(const client::watch_event& event) {
    if (prints_watches_) {
        output_.interject(answer::event{event});
    }
}

void shell::tell_removed(watch_target target, std::string_view path) {
    if (!prints_watches_ || !is_zkcli()) {
        return;
    }
    const std::string_view word = target == watch_target::children ? "ChildWatchRemoved"
                                  : target == watch_target::data   ? "DataWatchRemoved"
                                                                   : "PersistentWatchRemoved";
    output_.interject_text(fmt::format(
        "\nWATCHER::\n\nWatchedEvent state:SyncConnected type:{} path:{} zxid: -1\n", word, path
    ));
}

void shell::tell_state_as_zkcli(std::string_view word) {
    if (prints_watches_ && is_zkcli()) {
        output_.interject_text(
            fmt::format("\nWATCHER::\n\nWatchedEvent state:{} type:None path:null zxid: -1\n", word)
        );
    }
}

void shell::on_state(client::session_state state) {
    const bool is_told = chosen_.is_interactive && output_.chosen_look() == look::text;
    switch (state) {
    case client::session_state::connected:
        tell_state_as_zkcli("SyncConnected");
        if (!std::holds_alternative<std::monostate>(chosen_.session.sasl)) {
            tell_state_as_zkcli("SaslAuthenticated");
        }
        if (is_told && was_open_) {
            output_.interject_text("connected again\n");
        }
        break;
    case client::session_state::connected_read_only:
        tell_state_as_zkcli("ConnectedReadOnly");
        if (is_told) {
            output_.interject_text(
                "connected to a server without a quorum, which answers only reads\n"
            );
        }
        break;
    case client::session_state::suspended:
        tell_state_as_zkcli("Disconnected");
        if (is_told) {
            output_.interject_text("connection lost; looking for a server\n");
        }
        break;
    case client::session_state::lost: {
        const bool is_closed = connection_->lost_reason() == client::error::session_closed;
        const bool has_login_failed = !connection_->session().last_login_error().empty();
        tell_state_as_zkcli(is_closed ? "Closed" : has_login_failed ? "AuthFailed" : "Expired");
        if (is_told && !is_closed) {
            output_.interject_text("the session has ended; the next command opens a new one\n");
        }
        break;
    }
    case client::session_state::connecting:
        break;
    }
    output_.refresh_line();
}

} // namespace conclave::shell
