/// The shell: one user, one session, the commands that are given to it.
#pragma once

#include "client/shell/arguments.hpp"
#include "client/shell/connection.hpp"
#include "client/shell/screen.hpp"
#include "client/shell/watch_board.hpp"

#include <conclave/client/settings.hpp>
#include <conclave/client/tls.hpp>

#include <memory>
#include <string>
#include <vector>

namespace conclave::shell {

struct command;

/// How a shell behaves.
struct shell_settings {
    client::settings session;
    /// How long an operation may take, the wait for a server included.
    std::chrono::milliseconds operation_limit{30000};
    /// How long the first command waits for a session.
    std::chrono::milliseconds open_limit{5000};
    /// Somebody sits before it: changes of the session's state are told.
    bool is_interactive = false;
    /// As in Java's shell, a user without Kerberos credentials continues without a login.
    bool is_login_optional = false;
    std::string ensemble; ///< its name in the configuration file; "": none
    std::string cluster;  ///< the folder of `conclaved init`; "": none
    std::string tenant;   ///< "": the one that the connection selects
    bool is_production = false;
    std::string admin;      ///< the admin endpoint; "": the servers name it
    std::string token_file; ///< for the admin endpoint; "": none
    std::string etcd;       ///< ports for etcd clients; "": the servers name them
    std::string etcd_user;  ///< "name:password"; "": none
    client::tls_files tls;  ///< of `session`, for the programs that the shell runs

    /// The servers, as the user knows them.
    [[nodiscard]] const std::string& servers() const { return session.servers; }
};

/// Runs commands, one after the other, on the thread of its event loop.
class shell {
public:
    shell(event_loop& loop, screen& output, shell_settings chosen);
    ~shell();

    shell(const shell&) = delete;
    shell& operator=(const shell&) = delete;

    // -- for the program --------------------------------------------------------------------

    /// Begins to look for a server; commands wait for it. The failure is that of a setting.
    outcome<> connect(std::string servers);

    /// Waits for the session as the first command would.
    outcome<> await_connected(std::chrono::milliseconds limit);

    /// One command, its name first. Nothing is printed about a failure.
    outcome<> run(const std::vector<std::string>& words);

    /// A line that somebody has typed or written in a script: notes it in the history, runs it, and
    /// prints what went wrong.
    void run_line(const std::string& line);

    /// Of the last line before `quit` with --zkcli; else of the first line that failed.
    [[nodiscard]] exit_code code() const { return code_; }

    [[nodiscard]] bool has_quit() const { return has_quit_; }

    /// Ends the session at the server.
    void close();

    // -- for commands -----------------------------------------------------------------------

    [[nodiscard]] connection& server() { return *connection_; }

    [[nodiscard]] bool is_connected_to_servers() const { return connection_ != nullptr; }

    [[nodiscard]] screen& output() { return output_; }

    [[nodiscard]] watch_board& watches() { return watches_; }

    [[nodiscard]] event_loop& loop() { return loop_; }

    [[nodiscard]] const shell_settings& chosen() const { return chosen_; }

    [[nodiscard]] bool is_zkcli() const { return output_.chosen_look() == look::zkcli; }

    [[nodiscard]] const std::vector<std::string>& history() const { return history_; }

    void print(const any_answer& told) { output_.print(told); }

    void quit() { has_quit_ = true; }

    /// Leaves the terminal to another program (`run_in_foreground`), and holds events back until it
    /// has ended. @return its exit code
    outcome<int> run_other(const std::vector<std::string>& words);

    /// Waits for a session, for a command that needs one only in some cases.
    outcome<> must_be_connected();

    /// Fails if the servers put the shell into another tenant than the chosen one.
    outcome<> must_be_in_tenant();

    /// The tenant that the admin endpoint is asked about: the chosen one, or else the one that a
    /// server has named for the shell's connections. "": neither.
    [[nodiscard]] const std::string& tenant() const {
        return chosen_.tenant.empty() ? tenant_of_servers_ : chosen_.tenant;
    }

    void note_tenant_of_servers(std::string name) { tenant_of_servers_ = std::move(name); }

    /// Replaces a session that has ended with a new one, and does not wait for a server.
    outcome<> renew_session();

    /// The node that relative paths begin at.
    [[nodiscard]] const std::string& here() const { return here_; }

    /// From now on relative paths are understood.
    void go_to(std::string path);

    /// A path as the user writes it: relative ones begin `here`, and a slash at the end is dropped.
    [[nodiscard]] std::string whole_path(const std::string& written) const;

    /// The session has proved one more identity: a session that has to follow it will, too.
    void remember_identity(client::credentials proved) { identities_.push_back(std::move(proved)); }

    /// Runs a line of the history again. @pre number < history().size()
    outcome<> redo(std::size_t number);

    [[nodiscard]] bool prints_watches() const { return prints_watches_; }

    void set_prints_watches(bool wanted) { prints_watches_ = wanted; }

    /// Tells an event that no server has sent: a watch was removed by the user.
    void tell_removed(watch_target target, std::string_view path);

private:
    outcome<> run_own(const command& chosen, std::vector<std::string> words);
    outcome<> run_command(const command& chosen, const std::vector<std::string>& words);
    outcome<> run_parsed(const command& chosen, const arguments& given);
    outcome<> run_guarded(const command& chosen, const arguments& given);
    [[nodiscard]] arguments with_whole_paths(const command& chosen, arguments given) const;
    [[nodiscard]] outcome<> with_cause(outcome<> ran) const;
    outcome<> begin_session();
    void on_event(const client::watch_event& event);
    void on_state(client::session_state state);
    void tell_waiting();
    void tell_state_as_zkcli(std::string_view word);
    void note_failure(exit_code code);

    event_loop& loop_;
    screen& output_;
    shell_settings chosen_;
    watch_board watches_;
    std::unique_ptr<connection> connection_;
    std::vector<client::credentials> identities_; ///< of addauth, with these servers
    std::vector<std::string> history_;
    std::string here_ = "/";
    bool takes_relative_paths_ = false;
    exit_code code_ = exit_code::done;
    bool has_quit_ = false;
    bool prints_watches_ = true;
    bool was_open_ = false;
    std::string tenant_of_servers_;
    bool is_tenant_checked_ = false;
};

} // namespace conclave::shell
