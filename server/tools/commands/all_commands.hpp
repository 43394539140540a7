/// The commands of conclaved-tools, each in a file of its own (run_doctor.cpp and so on).
#pragma once

namespace conclave {

/// The arguments are those of `main`: the second one is the name of the command.
/// @return  the exit code: 0 success, 1 failure or damage found, 2 bad usage
[[nodiscard]] int run_init(int count, char** values);
[[nodiscard]] int run_install(int count, char** values);
[[nodiscard]] int run_doctor(int count, char** values);
[[nodiscard]] int run_import(int count, char** values);
[[nodiscard]] int run_mirror(int count, char** values);
[[nodiscard]] int run_backup(int count, char** values);
[[nodiscard]] int run_restore(int count, char** values);
[[nodiscard]] int run_load(int count, char** values);
[[nodiscard]] int run_convert(int count, char** values);
[[nodiscard]] int run_follow(int count, char** values);
[[nodiscard]] int run_switch(int count, char** values);
[[nodiscard]] int run_switch_back(int count, char** values);

} // namespace conclave
