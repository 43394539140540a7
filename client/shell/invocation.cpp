#include "client/shell/invocation.hpp"

#include "client/shell/arguments.hpp"
#include "client/shell/command.hpp"
#include "client/shell/program_options.hpp"
#include "client/shell/tenant_choice.hpp"
#include "common/authority/cluster_folder.hpp"

#include <conclave/nearest_word.hpp>
#include <conclave/tenant.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace conclave::shell {

namespace {

constexpr std::array zkcli_spellings{
    std::string_view{"-server"},
    std::string_view{"-timeout"},
    std::string_view{"-waitforconnection"},
    std::string_view{"-client-configuration"},
};

/// "-server" as "--server".
std::string with_two_dashes(const std::string& word) {
    const bool is_known =
        std::find(zkcli_spellings.begin(), zkcli_spellings.end(), word) != zkcli_spellings.end();
    return is_known ? '-' + word : word;
}

bool names_ensemble(std::string_view word) {
    return word.size() > 1 && word.front() == '@';
}

/// The words of the program's arguments, taken apart.
struct call_words {
    std::vector<std::string> options; ///< of the program, with two dashes
    std::string ensemble;             ///< without its @
    std::vector<std::string> command;
};

/// Takes the words before the command: options with their values, and "@NAME". zkCli.sh takes no
/// notice of options that it does not know; those that begin with two dashes are mistakes all the
/// same.
call_words split_call(const option_parser& options, const std::vector<std::string>& arguments) {
    const bool is_zkcli =
        std::find(arguments.begin(), arguments.end(), "--zkcli") != arguments.end();
    call_words found;
    auto word = arguments.begin();
    while (word != arguments.end() && *word != "--" &&
           (word->starts_with('-') || names_ensemble(*word))) {
        const std::string spelled = with_two_dashes(*word);
        const std::size_t extent = options.extent(spelled);
        const auto size = std::min(
            arguments.end() - word, static_cast<std::ptrdiff_t>(std::max<std::size_t>(extent, 1))
        );
        if (names_ensemble(*word)) {
            found.ensemble = word->substr(1);
        } else if (extent > 0 || !is_zkcli || word->starts_with("--")) {
            found.options.push_back(spelled);
            found.options.insert(found.options.end(), word + 1, word + size);
        }
        word += size;
    }
    found.command.assign(
        word != arguments.end() && *word == "--" ? word + 1 : word, arguments.end()
    );
    return found;
}

/// Options of the program that follow the command.
void take_later_options(const option_parser& options, call_words& words) {
    const command* const of =
        words.command.empty() ? nullptr : find_command(words.command.front(), false);
    if (of == nullptr || of->is_passed_on) {
        return;
    }
    const auto extent = [&options](std::string_view word) -> std::size_t {
        const std::string spelled = with_two_dashes(std::string{word});
        const bool is_of_command = spelled == "--help" || spelled == "--version";
        const bool may_follow = spelled.starts_with("--") || spelled == "-o";
        return may_follow && !is_of_command ? options.extent(spelled) : 0;
    };
    std::vector<std::string> behind{words.command.begin() + 1, words.command.end()};
    const foreign_options foreign{option_rules(*of, false), of->runs_others};
    for (const std::string& each : foreign.take(behind, extent)) {
        words.options.push_back(with_two_dashes(each));
    }
    words.command.resize(1);
    words.command.insert(words.command.end(), behind.begin(), behind.end());
}

/// The options of a section of the configuration file, parsed like those of the command line.
std::optional<early_end>
apply_ensemble(option_parser& options, const ensemble_file& file, const named_ensemble& chosen) {
    std::vector<std::string> words;
    for (const ensemble_setting& each : chosen.settings) {
        const std::string name = "--" + each.key;
        if (options.extent(name) == 0 || name == "--help" || name == "--version") {
            std::vector<std::string> keys{"servers"};
            for (const program_option& known : options.all()) {
                keys.push_back(known.name.substr(2));
            }
            return mistake(fmt::format(
                "{}, section [{}]: unknown key {}{}",
                file.file_name,
                chosen.name,
                text::printable(each.key),
                text::suggestion(each.key, keys)
            ));
        }
        words.push_back(fmt::format("{}={}", name, each.value));
    }
    auto end = options.parse(std::move(words));
    if (end) {
        constexpr std::string_view program = "conclave: ";
        end->text.insert(
            program.size(), fmt::format("{}, section [{}]: ", file.file_name, chosen.name)
        );
    }
    return end;
}

early_end unknown_ensemble(const std::string& name, const ensemble_file& file) {
    std::vector<std::string_view> names;
    names.reserve(file.ensembles.size());
    for (const named_ensemble& each : file.ensembles) {
        names.push_back(each.name);
    }
    return mistake(fmt::format(
        "there is no section [{}] in {}; {}",
        name,
        file.file_name,
        names.empty() ? "it names no ensembles"
                      : fmt::format("its ensembles are {}", fmt::join(names, ", "))
    ));
}

bool gives_servers(const std::vector<std::string>& options) {
    return !environment_variable("CONCLAVE_SERVERS").empty() ||
           std::any_of(options.begin(), options.end(), [](const std::string& word) {
               return word.starts_with("-s") || word.starts_with("--server") ||
                      word.starts_with("--cluster") || word == "--zkcli";
           });
}

/// Reads the section that was named, or the default one if nothing names servers.
std::optional<early_end>
read_ensemble(option_parser& options, const call_words& words, const ensemble_source& ensembles) {
    const bool is_default = words.ensemble.empty();
    if (is_default && (gives_servers(words.options) || !ensembles)) {
        return std::nullopt;
    }
    const auto file = ensembles ? ensembles() : outcome<ensemble_file>{ensemble_file{}};
    if (!file) {
        return mistake(file.error().text);
    }
    const named_ensemble* const chosen =
        file->find(is_default ? default_ensemble : std::string_view{words.ensemble});
    if (chosen == nullptr) {
        return is_default ? std::nullopt : std::optional{unknown_ensemble(words.ensemble, *file)};
    }
    return apply_ensemble(options, *file, *chosen);
}

/// Fills in what the options leave open from the folder of `conclaved init`.
std::optional<early_end> apply_cluster(invocation& to) {
    const authority::cluster_folder folder{to.cluster};
    const auto fill = [](std::string& value, const std::string& usual) {
        value = value.empty() ? usual : value;
    };
    try {
        if (to.servers.empty()) {
            to.servers = folder.addresses(authority::zookeeper_tls_port);
            fill(to.etcd, folder.addresses(authority::etcd_tls_port));
        }
    } catch (const std::runtime_error& problem) {
        return mistake(fmt::format(
            "{}; correct --cluster, or the line cluster in {}",
            problem.what(),
            usual_ensemble_file()
        ));
    }
    to.uses_tls = true;
    fill(to.tls.trusted, folder.operator_file(authority::server_trust_name));
    if (to.tls.certificate.empty()) { // another certificate must not get the operator's token
        to.tls.certificate = folder.client_credential(authority::operator_name);
        fill(to.token_file, folder.operator_file(authority::token_name));
    }
    return std::nullopt;
}

/// `cert` stays in `default`, which has the revocations, and takes the tenant as an argument.
std::optional<early_end> apply_tenant(invocation& to) {
    if (to.tenant.empty() || to.tenant == default_tenant) {
        return std::nullopt;
    }
    if (const auto objection = objection_to_tenant_name(to.tenant)) {
        return mistake("--tenant: " + *objection);
    }
    if (!to.words.empty() && to.words.front() == "cert") {
        to.words.insert(to.words.begin() + 1, {"--tenant", std::exchange(to.tenant, {})});
        return std::nullopt;
    }
    const authority::cluster_folder folder{to.cluster};
    if (to.cluster.empty() ||
        to.tls.certificate != folder.client_credential(authority::operator_name)) {
        return to.etcd.empty() || !to.cluster.empty()
                   ? std::nullopt
                   : std::optional{mistake("--tenant cannot tell to which tenant the port of "
                                           "--etcd belongs: omit one of the two")};
    }
    try {
        to.tls.certificate = transient_credential(to.cluster, to.tenant);
    } catch (const std::runtime_error& problem) {
        return mistake(problem.what());
    }
    return std::nullopt;
}

/// Fills in values that are neither on the command line nor in the configuration file.
void apply_environment(invocation& to) {
    if (to.etcd_user.empty()) {
        to.etcd_user = environment_variable("CONCLAVE_ETCD_USER");
    }
    if (to.servers.empty()) {
        to.servers = environment_variable("CONCLAVE_SERVERS");
    }
    if (to.servers.empty()) {
        to.servers = "localhost:2181";
    }
    const std::string identity = environment_variable("CONCLAVE_AUTH");
    if (to.identities.empty() && !identity.empty()) {
        to.identities.push_back(identity);
    }
    if (to.admin.empty()) {
        to.admin = environment_variable("CONCLAVE_ADMIN");
    }
    if (to.token_file.empty()) {
        to.token_file = environment_variable("CONCLAVE_TOKEN_FILE");
    }
}

} // namespace

result<invocation, early_end>
parse_invocation(const std::vector<std::string>& arguments, const ensemble_source& ensembles) {
    option_parser options;
    call_words words = split_call(options, arguments);
    const auto& ours = words.options;
    if (std::find(ours.begin(), ours.end(), "--zkcli") == ours.end()) {
        take_later_options(options, words);
    }
    // First the file, so that the command line replaces what it says.
    const auto wrong_file = read_ensemble(options, words, ensembles);
    if (const auto end = options.parse(ours)) {
        const bool is_help = end->code == exit_code::done; // it works with any file
        return unexpected{wrong_file && !is_help ? *wrong_file : *end};
    }
    if (wrong_file) {
        return unexpected{*wrong_file};
    }
    invocation chosen = options.result();
    if (const auto end = chosen.cluster.empty() ? std::nullopt : apply_cluster(chosen)) {
        return unexpected{*end};
    }
    apply_environment(chosen);
    chosen.ensemble = std::move(words.ensemble);
    chosen.words = std::move(words.command);
    if (const auto end = apply_tenant(chosen)) {
        return unexpected{*end};
    }
    return chosen;
}

} // namespace conclave::shell
