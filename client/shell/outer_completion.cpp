#include "client/shell/outer_completion.hpp"

#include "client/shell/command.hpp"
#include "client/shell/interactive.hpp"
#include "client/shell/keys/command.hpp"
#include "client/shell/manual.hpp"
#include "client/shell/program_options.hpp"
#include "client/shell/program_session.hpp"
#include "client/shell/words.hpp"

#include <fmt/format.h>

#include <cstdio>

namespace conclave::shell {

namespace {

constexpr std::string_view bash_script =
    R"(# Completion of conclave in bash: source this file, or install it as
# /usr/share/bash-completion/completions/conclave
_conclave() {
    local line=${COMP_LINE:0:COMP_POINT} typed kept found
    typed=${line##*[[:space:]]}
    kept=${typed%"${typed##*[:=]}"} # readline replaces only what follows a colon or equals sign
    COMPREPLY=()
    while IFS=$'\t' read -r found _; do
        COMPREPLY+=("${found#"$kept"}")
    done < <(conclave __complete "$line" 2>/dev/null)
    if [[ ${#COMPREPLY[@]} -eq 1 && ${COMPREPLY[0]} == */ ]]; then
        compopt -o nospace
    fi
}
complete -o bashdefault -o default -F _conclave conclave
)";

constexpr std::string_view zsh_script = R"(#compdef conclave
# Completion of conclave in zsh: install this file as _conclave in a folder of $fpath.
_conclave() {
    local line word meaning
    local -a values shown
    line="${(j: :)words[1,CURRENT-1]} $PREFIX"
    while IFS=$'\t' read -r word meaning; do
        values+=("$word")
        shown+=("$word${meaning:+  -- $meaning}")
    done < <(conclave __complete "$line" 2>/dev/null)
    if (( ${#values} == 0 )); then
        _files
    elif (( ${#values} == 1 )) && [[ ${values[1]} == */ ]]; then
        compadd -S '' -- "${values[@]}"
    else
        compadd -l -d shown -- "${values[@]}"
    fi
}
if [[ ${funcstack[1]} == _conclave ]]; then
    _conclave "$@"
else
    compdef _conclave conclave
fi
)";

constexpr std::string_view fish_script = R"(# Completion of conclave in fish: install this file as
# ~/.config/fish/completions/conclave.fish
function __conclave_complete
    set -l found (conclave __complete (commandline -cp | string collect) 2>/dev/null)
    if test (count $found) -gt 0
        printf '%s\n' $found
    else
        __fish_complete_path (commandline -ct)
    end
end
complete -c conclave -f -a '(__conclave_complete)'
)";

struct candidate {
    std::string text;
    std::string_view meaning;
};

void print_matching(std::string_view typed, const std::vector<candidate>& all) {
    for (const candidate& each : all) {
        if (each.text.starts_with(typed)) {
            fmt::print("{}\t{}\n", each.text, each.meaning);
        }
    }
}

std::vector<candidate> command_candidates() {
    std::vector<candidate> all;
    for (const manual_section& section : manual()) {
        for (const manual_page& page : section.pages) {
            all.push_back({std::string{page.what.name}, page.summary});
        }
    }
    return all;
}

void print_first_words(const std::string& typed) {
    if (typed.starts_with('-')) {
        const std::vector<program_option> options = option_parser{}.all();
        for (const program_option& each : options) {
            print_matching(typed, {{each.name, each.meaning}});
        }
        return;
    }
    if (!typed.starts_with('@')) {
        return print_matching(typed, command_candidates());
    }
    const auto file = read_usual_ensembles();
    for (const named_ensemble& each : file ? file->ensembles : std::vector<named_ensemble>{}) {
        print_matching(typed, {{'@' + each.name, "named ensemble"}});
    }
}

void print_options(const command& of, const std::string& typed) {
    const manual_page* const page = find_page(of.name);
    if (page == nullptr || of.is_passed_on) {
        return;
    }
    for (const manual_option& each : page->options) {
        print_matching(
            typed, {{std::string{each.name.substr(0, each.name.find(' '))}, each.meaning}}
        );
    }
    print_matching(typed, {{"--help", "explain the command"}, {"--output", "text or json"}});
}

void print_paths(invocation called, const std::string& typed) {
    constexpr std::chrono::milliseconds limit{1000};
    called.connect_timeout = limit;
    called.login.may_prompt = false;
    program_session program{called};
    if (!prepare(called, program) || !program.commands->connect(called.servers) ||
        !program.commands->await_connected(limit)) {
        return;
    }
    for (const std::string& each : matching_paths(*program.commands, typed)) {
        fmt::print("{}\n", each);
    }
    program.commands->close();
}

void print_key_words(invocation called, const std::string& typed) {
    called.connect_timeout = std::chrono::seconds{1};
    program_session program{called};
    if (!prepare(called, program)) {
        return;
    }
    const std::vector<std::string> words{called.words.begin() + 1, called.words.end()};
    for (const std::string& each : keys::next_words(*program.commands, words, typed)) {
        fmt::print("{}\n", each);
    }
}

void print_arguments(const invocation& called, const std::string& typed) {
    const command* const of = find_command(called.words.front(), false);
    if (of == nullptr) {
        return;
    }
    if (of->name == "help") {
        return print_matching(typed, command_candidates());
    }
    if (of->name == "completion") {
        return print_matching(typed, {{"bash", ""}, {"zsh", ""}, {"fish", ""}});
    }
    if (of->name == "why" && called.words.size() == 1 && !typed.starts_with('-')) {
        return print_matching(
            typed,
            {{"no-leader", "why there is no leader"},
             {"sessions", "why sessions expired"},
             {"session", "the end of one session"},
             {"leases", "leases of etcd clients that expired"},
             {"lock", "the owner of a lock"},
             {"slow", "the latest slow requests"},
             {"disk", "how long servers wait for their disks"}}
        );
    }
    if (typed.starts_with('-')) {
        return print_options(*of, typed);
    }
    if (of->name == "kv") {
        return print_key_words(called, typed);
    }
    const bool takes_path =
        of->path_count > 0 || (of->name == "why" && called.words.back() == "lock");
    if (takes_path && (typed.empty() || typed.starts_with('/'))) {
        print_paths(called, typed);
    }
}

} // namespace

outcome<std::string> completion_script_for(const std::string& shell_name) {
    if (shell_name == "bash") {
        return std::string{bash_script};
    }
    if (shell_name == "zsh") {
        return std::string{zsh_script};
    }
    if (shell_name == "fish") {
        return std::string{fish_script};
    }
    return misused(
        fmt::format("there is no completion for {}: expected bash, zsh or fish", shell_name)
    );
}

int complete_for_outer_shell(const std::vector<std::string>& arguments) {
    const std::string line = arguments.empty() ? std::string{} : arguments.front();
    const unfinished_word last = last_word(line);
    const std::string typed{last.text};
    std::vector<std::string> words = split_words(line);
    words.resize(std::min(words.size(), last.index)); // without the one that is being typed
    if (words.empty()) {
        return 0;
    }
    words.erase(words.begin());
    const auto called = parse_invocation(words, &read_usual_ensembles);
    if (called && called->words.empty()) {
        print_first_words(typed);
    } else if (called) {
        print_arguments(*called, typed);
    }
    return 0;
}

} // namespace conclave::shell
