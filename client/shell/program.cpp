#include "client/shell/program.hpp"

#include "client/shell/command.hpp"
#include "client/shell/interactive.hpp"
#include "client/shell/outer_completion.hpp"
#include "client/shell/program_session.hpp"
#include "client/shell/script_reader.hpp"

#include <cstdio>
#include <memory>

namespace conclave::shell {

namespace {

outcome<> run_one_command(const invocation& called, shell& commands) {
    if (called.waits_for_connection) {
        if (auto connected = commands.await_connected(commands.chosen().open_limit); !connected) {
            return connected;
        }
    }
    return commands.run(called.words);
}

/// zkCli.sh leaves the session of a single command to expire, and scripts count on the ephemeral
/// nodes that stay for a while. Otherwise nothing is left behind.
void end_session(shell& commands, bool leaves_session) {
    if (!leaves_session) {
        commands.close();
    }
}

exit_code run_lines(shell& commands, line_source& lines) {
    while (!commands.has_quit()) {
        const auto line = lines.next();
        if (!line) {
            break;
        }
        commands.run_line(*line);
        if (commands.loop().is_interrupted() && !commands.chosen().is_interactive) {
            break;
        }
    }
    exit_code code = commands.code();
    if (const auto complaint = lines.complaint()) {
        commands.output().complain(*complaint);
        code = code == exit_code::done ? complaint->code : code;
    }
    end_session(commands, commands.is_zkcli() && !commands.has_quit());
    return code;
}

/// Lines of a person, who is greeted first.
std::unique_ptr<line_source> make_editor(const invocation& called, program_session& program) {
    shell& commands = *program.commands;
    const auto shown = std::make_shared<prompt>(commands, program.output.on().colours);
    if (!commands.is_zkcli()) {
        program.output.remark(shown->greeting());
    }
    return std::make_unique<line_editor>(
        program.loop,
        program.output,
        editor_callbacks{
            [shown] { shown->look_around(); },
            [shown] { return shown->text(); },
            [&commands](std::string_view line) {
                return complete_line(commands, line);
            }},
        called.keeps_history ? usual_history_file() : std::string{}
    );
}

/// A command such as `help` or `doctor` does not disturb the servers.
bool needs_connection(const invocation& called, const shell& commands) {
    const command* const of =
        called.words.empty() ? nullptr : find_command(called.words.front(), commands.is_zkcli());
    return commands.is_zkcli() || called.waits_for_connection || of == nullptr ||
           as_called(*of, {called.words.begin() + 1, called.words.end()}).needs_server ||
           of->uses_session;
}

exit_code run(const invocation& called, program_session& program) {
    shell& commands = *program.commands;
    if (commands.is_zkcli()) {
        std::printf("Connecting to %s\n", called.servers.c_str());
    }
    if (needs_connection(called, commands)) {
        if (auto opened = commands.connect(called.servers); !opened) {
            program.output.complain(opened.error());
            return opened.error().code;
        }
    }
    if (!called.words.empty()) {
        const auto ran = run_one_command(called, commands);
        if (!ran) {
            program.output.complain(ran.error());
        }
        program.output.flush(); // whoever waits for the answer need not wait for the session's end
        end_session(commands, commands.is_zkcli());
        return ran ? exit_code::done : ran.error().code;
    }
    if (commands.is_zkcli()) {
        std::printf(
            "Welcome to ZooKeeper!\nJLine support is %s\n",
            is_interactive() ? "enabled" : "disabled"
        );
        program.output.flush();
    }
    const std::unique_ptr<line_source> lines = is_interactive()
                                                   ? make_editor(called, program)
                                                   : std::make_unique<script_reader>(program.loop);
    return run_lines(commands, *lines);
}

} // namespace

int run_program(const std::vector<std::string>& arguments) {
    if (!arguments.empty() && arguments.front() == completion_command) {
        return complete_for_outer_shell({arguments.begin() + 1, arguments.end()});
    }
    auto called = parse_invocation(arguments, &read_usual_ensembles);
    if (!called) {
        const early_end& end = called.error();
        std::fputs(end.text.c_str(), end.code == exit_code::done ? stdout : stderr);
        return static_cast<int>(end.code);
    }
    program_session program{*called};
    if (auto prepared = prepare(*called, program); !prepared) {
        program.output.complain(prepared.error());
        return static_cast<int>(prepared.error().code);
    }
    const exit_code code = run(*called, program);
    program.output.flush();
    if (!program.output.is_sound()) {
        std::fputs("conclave: cannot write the output\n", stderr);
        return static_cast<int>(exit_code::failed);
    }
    return called->output == look::zkcli ? zkcli_exit_code(code) : static_cast<int>(code);
}

} // namespace conclave::shell
