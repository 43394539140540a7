/// Lists the four-letter words that a server answers (zookeeper-protocol 11.1). A new word needs
/// one row here and its function in server/ports/admin/commands/four_letter_words.cpp; without the
/// function, the server does not compile.
#pragma once

#include <cstddef>

#include "conclave/types.hpp"

namespace conclave {

struct four_letter_word {
    bytes_view name;
    bool is_answered_always = false; ///< also by a server that does not serve clients
    std::size_t argument_size = 0;   ///< bytes that a client sends after the word
};

inline constexpr four_letter_word all_four_letter_words[] = {
    {"admn", true}, // not in ZooKeeper: the shell finds the admin endpoint with it
    {"conf"},
    {"cons"},
    {"crst"},
    {"dirs"},
    {"dump"},
    {"envi", true},
    {"gtmk", true},
    {"hash"},
    {"isro", true},
    {"mntr"},
    {"ruok", true},
    {"srst"},
    {"srvr"},
    {"stat"},
    {"stmk", true, sizeof(std::int64_t)},
    {"wchc"},
    {"wchp"},
    {"wchs"}};

} // namespace conclave
