/// This file replaces the others in a build without Kerberos.
#include "common/kerberos/kerberos.hpp"

namespace conclave::kerberos {

namespace {

constexpr const char* not_built = "this program was built without Kerberos; install libkrb5-dev "
                                  "and build it again with CONCLAVE_KERBEROS=ON";

class failing_login final : public sasl::exchange {
public:
    sasl::outcome next(bytes_view) override { return unexpected{not_built}; }
};

} // namespace

result<acceptor, std::string> make_acceptor(const server_settings&) {
    return unexpected{not_built};
}

std::unique_ptr<sasl::exchange> make_initiator(const client_settings&) {
    return std::make_unique<failing_login>();
}

std::string default_realm() {
    return {};
}

} // namespace conclave::kerberos
