/// The client's side of a login (RFC 4752, 3.1). acceptor.cpp shows the tokens.
#include "common/kerberos/gssapi.hpp"
#include "common/kerberos/kerberos.hpp"

#include <fmt/format.h>

#include <netdb.h>
#include <vector>

namespace conclave::kerberos {

namespace {

/// Principals contain host names, so an IP address is looked up, as Java's client does. Returns
/// `host` itself if it is a name or has none.
std::string name_of_host(const std::string& host) {
    addrinfo hints{};
    hints.ai_flags = AI_NUMERICHOST;
    addrinfo* address = nullptr;
    if (::getaddrinfo(host.c_str(), nullptr, &hints, &address) != 0) {
        return host;
    }
    char name[NI_MAXHOST];
    const int failed =
        ::getnameinfo(address->ai_addr, address->ai_addrlen, name, sizeof name, nullptr, 0, 0);
    ::freeaddrinfo(address);
    return failed == 0 ? name : host;
}

result<owned<gss_cred_id_t>, std::string> credential_of(const client_settings& chosen) {
    // Logins with the same keytab share their tickets, and the library renews them. The cache of
    // the user stays as it is.
    const std::string own_cache =
        fmt::format("MEMORY:conclave {} {}", chosen.principal, chosen.keytab);
    std::vector<gss_key_value_element_desc> places;
    if (!chosen.keytab.empty()) {
        places.push_back({"client_keytab", chosen.keytab.c_str()});
        places.push_back({"ccache", own_cache.c_str()});
    } else if (!chosen.ticket_cache.empty()) {
        places.push_back({"ccache", chosen.ticket_cache.c_str()});
    }
    auto acquired = acquire_credential(chosen.principal, GSS_C_INITIATE, places);
    if (acquired) {
        return acquired;
    }
    const std::string remedy =
        chosen.keytab.empty() ? "get a ticket with kinit" : "check the keytab " + chosen.keytab;
    return unexpected{fmt::format("{}; {}", acquired.error(), remedy)};
}

result<owned<gss_name_t>, std::string> server_name_of(const client_settings& chosen) {
    if (!chosen.server_principal.empty()) {
        return import_name(chosen.server_principal, *gss().principal_name_type);
    }
    return import_name(chosen.service + '@' + name_of_host(chosen.host), *gss().service_name_type);
}

class client_login final : public sasl::exchange {
public:
    explicit client_login(client_settings chosen) : settings_(std::move(chosen)) {}

    sasl::outcome next(bytes_view token) override { return (this->*next_step_)(token); }

private:
    sasl::outcome send_ticket(bytes_view) {
        if (!load_library()) {
            return unexpected{load_library().error()};
        }
        auto credential = credential_of(settings_);
        if (!credential) {
            return unexpected{credential.error()};
        }
        auto server = server_name_of(settings_);
        if (!server) {
            return unexpected{server.error()};
        }
        credential_ = *std::move(credential);
        server_ = *std::move(server);
        next_step_ = &client_login::check_server;
        return advance_context({}, GSS_S_CONTINUE_NEEDED);
    }

    sasl::outcome check_server(bytes_view token) {
        next_step_ = &client_login::choose_layer;
        sasl::outcome checked = advance_context(token, GSS_S_COMPLETE);
        if (!checked) {
            return unexpected{fmt::format(
                "the server did not prove its identity ({}): it has no SASL, or it uses another "
                "mechanism",
                checked.error()
            )};
        }
        return checked;
    }

    sasl::outcome choose_layer(bytes_view token) {
        const auto offered = read_layers(context_.value, token);
        if (!offered) {
            return unexpected{offered.error()};
        }
        if ((*offered & no_security_layer) == 0) {
            return unexpected{"the server requires a SASL security layer, which is not supported"};
        }
        auto choice = write_layers(context_.value);
        if (!choice) {
            return unexpected{choice.error()};
        }
        next_step_ = &client_login::finish;
        return sasl::step{.token = *std::move(choice)};
    }

    sasl::outcome finish(bytes_view) { return sasl::step{.is_complete = true}; }

    sasl::outcome advance_context(bytes_view token, OM_uint32 expected) {
        gss_buffer_desc input = as_input(token);
        owned<gss_buffer_desc> output;
        status call;
        call.major = gss().init_sec_context(
            &call.minor,
            credential_.value,
            &context_.value,
            server_.value,
            *gss().mechanism,
            GSS_C_MUTUAL_FLAG | GSS_C_INTEG_FLAG,
            GSS_C_INDEFINITE,
            GSS_C_NO_CHANNEL_BINDINGS,
            &input,
            nullptr,
            &output.value,
            nullptr,
            nullptr
        );
        if (call.major != expected) {
            return unexpected{call.text()};
        }
        return sasl::step{.token = content_of(output)};
    }

    sasl::outcome (client_login::*next_step_)(bytes_view) = &client_login::send_ticket;
    client_settings settings_;
    owned<gss_cred_id_t> credential_;
    owned<gss_name_t> server_;
    owned<gss_ctx_id_t> context_;
};

} // namespace

std::unique_ptr<sasl::exchange> make_initiator(const client_settings& chosen) {
    return std::make_unique<client_login>(chosen);
}

} // namespace conclave::kerberos
