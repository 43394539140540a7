/// How the program was called.
#pragma once

#include "client/shell/ensemble_file.hpp"
#include "client/shell/failure.hpp"
#include "client/shell/format.hpp"
#include "client/shell/login_options.hpp"

#include <conclave/client/settings.hpp>
#include <conclave/client/tls.hpp>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace conclave::shell {

enum class colour_choice : std::uint8_t { automatic, always, never };

/// The command line, checked as far as it goes without touching files or servers.
struct invocation {
    std::string servers;
    /// The section of the configuration file that was used; "": none.
    std::string ensemble;
    std::string cluster; ///< the folder of `conclaved init`; "": none
    std::string tenant;  ///< "": the one that the connection selects
    bool is_production = false;
    std::string admin;      ///< the admin endpoint, [https://]host:port; "": the servers name it
    std::string token_file; ///< for the admin endpoint; "": none
    std::string etcd;       ///< ports for etcd clients; "": the servers name them
    std::string etcd_user;  ///< "name:password"; "": none
    std::chrono::milliseconds timeout{30000};
    /// How long to wait for a server; not given: 5 s, and `timeout` with `waits_for_connection`.
    std::optional<std::chrono::milliseconds> connect_timeout;
    bool is_read_only = false;
    bool waits_for_connection = false;
    std::string configuration_file; ///< zkCli.sh's -client-configuration; "": none
    look output = look::text;
    colour_choice colour = colour_choice::automatic;
    std::vector<std::string> identities; ///< "scheme:credentials"
    login_options login;
    bool uses_tls = false;
    bool verifies_host_name = true;
    client::tls_files tls;
    bool keeps_history = true;
    /// A command to run instead of reading lines; empty: none.
    std::vector<std::string> words;
};

/// What the program is to do at once instead: print a text and exit (--help, --version, a mistake).
struct early_end {
    std::string text;
    exit_code code = exit_code::done;
};

using ensemble_source = std::function<outcome<ensemble_file>()>;

/// Takes the arguments after the program's name. zkCli.sh's spellings with one dash are known.
///
/// The first word that is neither an option nor "@ENSEMBLE" begins the command. Options of the
/// program may also follow it, if the command has no such option itself. -s and -r do not: many
/// commands have them.
/// @param ensembles  called if an ensemble is named, or if nothing names servers
[[nodiscard]] result<invocation, early_end>
parse_invocation(const std::vector<std::string>& arguments, const ensemble_source& ensembles = {});

/// An option of the program, for completion.
struct program_option {
    std::string name;    ///< with its dashes: "--server"
    std::string meaning; ///< one sentence
    bool takes_value = false;
};

/// The value of -o: text or json.
[[nodiscard]] outcome<look> parse_look(const std::string& word);

} // namespace conclave::shell
