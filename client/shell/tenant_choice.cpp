#include "client/shell/tenant_choice.hpp"

#include "client/shell/admin_endpoint.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/word_probe.hpp"
#include "common/authority/cluster_folder.hpp"

#include <conclave/tenant.hpp>

#include <fmt/format.h>

#include <cstring>
#include <sys/mman.h>
#include <unistd.h>

namespace conclave::shell {

std::string transient_credential(const std::string& cluster, const std::string& tenant) {
    constexpr int validity_days = 30;
    const std::string pem =
        authority::cluster_folder{cluster}
            .sign_client({std::string{authority::operator_name}, tenant}, validity_days)
            .pem();
    const int descriptor = ::memfd_create("credential", MFD_CLOEXEC);
    if (descriptor < 0 || ::write(descriptor, pem.data(), pem.size()) != std::ssize(pem)) {
        throw std::runtime_error{fmt::format(
            "cannot keep the credential of tenant {}: {}", tenant, std::strerror(errno)
        )};
    }
    return fmt::format("/proc/{}/fd/{}", ::getpid(), descriptor); // also for `conclaved backup`
}

outcome<> check_tenant(shell& in) {
    const std::string& wanted = in.chosen().tenant;
    const auto named = client::parse_connect_string(in.chosen().servers());
    if (wanted.empty() || !named) {
        return {};
    }
    const auto said = ask_client_ports(in, named->servers, "admn", in.chosen().open_limit);
    bool is_confirmed = false;
    for (std::size_t index = 0; index < said.size(); ++index) {
        const server_identity told = identity_in(said[index].text);
        const std::string found = told.tenant.empty() ? std::string{default_tenant} : told.tenant;
        if (!said[index].text.empty() && found != wanted) {
            return misused(fmt::format(
                "{} puts this connection into the tenant {}, not {}: name a port or a certificate "
                "of "
                "that tenant, or the folder of conclaved init with --cluster",
                host_and_port(named->servers[index]),
                found,
                wanted
            ));
        }
        is_confirmed |= !told.id.empty();
    }
    if (!is_confirmed) {
        return failed_as(
            exit_code::not_connected,
            fmt::format(
                "no server of {} serves the tenant {}: see conclave tenant list, and conclave "
                "status",
                in.chosen().servers(),
                wanted
            )
        );
    }
    return {};
}

} // namespace conclave::shell
