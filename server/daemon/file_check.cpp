#include "server/daemon/file_check.hpp"

#include "server/daemon/endpoint_settings.hpp"
#include "server/daemon/tls_settings.hpp"
#include "server/sasl/mechanism.hpp"
#include "server/tls/context.hpp"

#include <algorithm>
#include <exception>

namespace conclave {

std::vector<std::string> problems_in_files(const configuration::loaded& read) {
    std::vector<std::string> problems;
    const auto attempt = [&problems](auto step) {
        try {
            step();
        } catch (const std::exception& problem) {
            problems.emplace_back(problem.what());
        }
    };
    attempt([&] {
        if (const auto clients = client_tls_settings(read.values)) {
            const tls::context usable{clients->keys};
        }
    });
    attempt([&] {
        const auto servers = peer_tls_settings(read.values);
        if (servers && configuration::is_ensemble(read.values)) {
            const tls::context usable{*servers};
        }
    });
    attempt([&] { static_cast<void>(make_endpoint_settings(read)); });
    attempt([&] { static_cast<void>(sasl::load_mechanism(read.values)); });
    // Servers and endpoint share their keys, and so what is wrong with them.
    const auto end = std::unique(problems.begin(), problems.end());
    problems.erase(end, problems.end());
    return problems;
}

} // namespace conclave
