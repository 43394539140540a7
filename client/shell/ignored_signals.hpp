/// Signals that the caller has made the shell ignore, as `nohup` does. They stay ignored in the
/// programs that the shell runs, and in `lock` and `elect`.
#pragma once

namespace conclave::shell {

/// Must run before any signal handler is installed.
void note_ignored_signals();

[[nodiscard]] bool was_ignored_at_start(int signal);

/// Makes a new process ignore these signals again, before it runs a program.
void restore_ignored_signals();

} // namespace conclave::shell
