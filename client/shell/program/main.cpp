/// The command `conclave`; docs/shell.md.
#include "client/shell/ignored_signals.hpp"
#include "client/shell/program.hpp"

#include <clocale>
#include <cstdio>
#include <exception>
#include <malloc.h>

int main(int argc, char** argv) {
    conclave::shell::note_ignored_signals();
    // Only what characters are: names of months stay English, as scripts expect them.
    std::setlocale(LC_CTYPE, "");
#ifdef __GLIBC__
    // Otherwise each large znode of a copy gets fresh pages, which takes a third of the time.
    constexpr int kept_size_max = 16 << 20;
    ::mallopt(M_MMAP_THRESHOLD, kept_size_max);
    ::mallopt(M_TRIM_THRESHOLD, kept_size_max);
#endif
    try {
        return conclave::shell::run_program({argv + 1, argv + argc});
    } catch (const std::exception& error) {
        std::fprintf(stderr, "conclave: %s\n", error.what());
        return 1;
    }
}
