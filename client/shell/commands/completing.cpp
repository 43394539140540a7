/// Help for other shells.
#include "client/shell/arguments.hpp"
#include "client/shell/outer_completion.hpp"
#include "client/shell/shell.hpp"

namespace conclave::shell::commands {

outcome<> completion_script(shell& in, const arguments& given) {
    auto script = completion_script_for(given.word(0));
    if (!script) {
        return unexpected{script.error()};
    }
    in.print(answer::named_text{"script", *std::move(script), {}});
    return {};
}

} // namespace conclave::shell::commands
