/// The server's side of a login (RFC 4752, 3.2). Java's client skips the two tokens in brackets.
///
///     client: ticket                 [server: proof of its identity]
///     [client: empty token]          server: offered layers
///     client: chosen layer           server: null token
#include "common/kerberos/gssapi.hpp"
#include "common/kerberos/kerberos.hpp"

#include <cerrno>

namespace conclave::kerberos {

namespace {

/// For a named service, MIT's library uses only the key with the version number of the ticket. Java
/// falls back to other versions, and keytabs that were made from a password depend on that. Without
/// a name, the library tries all keys of the keytab.
struct service_credentials {
    owned<gss_cred_id_t> named;
    owned<gss_cred_id_t> unnamed;
    owned<gss_name_t> name; ///< null: any principal of the keytab, and `named` is all there is
    server_settings source;
};

using shared_credential = std::shared_ptr<const service_credentials>;

/// An empty `principal`, or "*", stands for all principals of the keytab.
result<owned<gss_cred_id_t>, std::string>
acquire_keys(const server_settings& from, bytes_view principal) {
    const std::string keytab = "FILE:" + from.keytab;
    const std::string replay_cache = "file2:" + from.replay_cache;
    gss_key_value_element_desc places[] = {
        {"keytab", keytab.c_str()}, {"rcache", replay_cache.c_str()}};
    return acquire_credential(principal == "*" ? "" : principal, GSS_C_ACCEPT, places);
}

/// The minor code is the errno of a failed system call, or one of the library's own codes, which
/// are far larger. The library also uses EINVAL for malformed tokens.
bool is_system_error(const status& call) {
    constexpr OM_uint32 errno_max = 4095;
    return call.has_failed() && call.minor != 0 && call.minor <= errno_max && call.minor != EINVAL;
}

class server_login final : public sasl::exchange {
public:
    explicit server_login(shared_credential keys) : keys_(std::move(keys)) {}

    sasl::outcome next(bytes_view token) override { return (this->*next_step_)(token); }

private:
    sasl::outcome accept_ticket(bytes_view token) {
        if (token.empty()) {
            return unexpected{
                "the client sent no Kerberos ticket; it may be set up for a password"};
        }
        owned<gss_buffer_desc> proof;
        OM_uint32 flags = 0;
        const status call = accept_with(keys_->named, token, proof, flags);
        if (call.major != GSS_S_COMPLETE) {   // plain Kerberos needs no second round
            std::string reason = call.text(); // the next call replaces it
            if (keys_->name.value == nullptr ||
                accept_with(keys_->unnamed, token, proof, flags).major != GSS_S_COMPLETE ||
                !is_for_this_service()) {
                require_usable_keytab();
                return unexpected{std::move(reason)};
            }
        }
        if ((flags & GSS_C_ANON_FLAG) != 0) {
            return unexpected{"an anonymous ticket proves no identity"};
        }
        if (proof.value.length == 0) {
            return offer_layers({});
        }
        next_step_ = &server_login::offer_layers;
        return sasl::step{.token = content_of(proof)};
    }

    /// The library's codes do not tell a damaged keytab from a ticket for another service.
    void require_usable_keytab() const {
        if (const auto keys = acquire_keys(keys_->source, keys_->source.principal); !keys) {
            throw server_fault{keys.error() + "; check the keytab " + keys_->source.keytab};
        }
    }

    /// Discards what an earlier attempt has left.
    status accept_with(
        const owned<gss_cred_id_t>& keys,
        bytes_view token,
        owned<gss_buffer_desc>& proof,
        OM_uint32& flags
    ) {
        context_ = {};
        client_ = {};
        proof = {};
        gss_buffer_desc input = as_input(token);
        status call;
        call.major = gss().accept_sec_context(
            &call.minor,
            &context_.value,
            keys.value,
            &input,
            GSS_C_NO_CHANNEL_BINDINGS,
            &client_.value,
            nullptr,
            &proof.value,
            &flags,
            nullptr,
            nullptr
        );
        if (is_system_error(call)) {
            throw server_fault{
                call.text() + "; check that " + keys_->source.replay_cache +
                " is writable and that " + keys_->source.keytab + " is readable"};
        }
        return call;
    }

    /// The library names the principal of the key that has decrypted the ticket.
    [[nodiscard]] bool is_for_this_service() const {
        owned<gss_name_t> service;
        status call;
        call.major = gss().inquire_context(
            &call.minor,
            context_.value,
            nullptr,
            &service.value,
            nullptr,
            nullptr,
            nullptr,
            nullptr,
            nullptr
        );
        int is_equal = 0;
        if (!call.has_failed()) {
            call.major =
                gss().compare_name(&call.minor, service.value, keys_->name.value, &is_equal);
        }
        return !call.has_failed() && is_equal != 0;
    }

    sasl::outcome offer_layers(bytes_view token) {
        if (!token.empty()) {
            return unexpected{"the client must answer the server's proof with an empty token"};
        }
        auto offer = write_layers(context_.value);
        if (!offer) {
            return unexpected{offer.error()};
        }
        next_step_ = &server_login::accept_layer;
        return sasl::step{.token = *std::move(offer)};
    }

    sasl::outcome accept_layer(bytes_view token) {
        const auto chosen = read_layers(context_.value, token);
        if (!chosen) {
            return unexpected{chosen.error()};
        }
        if (*chosen != no_security_layer) {
            return unexpected{"the client chose a SASL security layer; use TLS instead"};
        }
        owned<gss_buffer_desc> name;
        status call;
        call.major = gss().display_name(&call.minor, client_.value, &name.value, nullptr);
        if (call.has_failed()) {
            throw server_fault{call.text()};
        }
        return sasl::step{.is_complete = true, .name = content_of(name)};
    }

    sasl::outcome (server_login::*next_step_)(bytes_view) = &server_login::accept_ticket;
    shared_credential keys_;
    owned<gss_ctx_id_t> context_;
    owned<gss_name_t> client_;
};

} // namespace

result<acceptor, std::string> make_acceptor(const server_settings& chosen) {
    if (!load_library()) {
        return unexpected{load_library().error()};
    }
    auto acquired = acquire_keys(chosen, chosen.principal);
    if (!acquired) {
        return unexpected{acquired.error()};
    }
    const auto keys = std::make_shared<service_credentials>();
    keys->source = chosen;
    keys->named = *std::move(acquired);
    if (chosen.principal != "*") {
        auto unnamed = acquire_keys(chosen, "");
        auto name = import_name(chosen.principal, *gss().principal_name_type);
        if (!unnamed || !name) {
            return unexpected{unnamed ? name.error() : unnamed.error()};
        }
        keys->unnamed = *std::move(unnamed);
        keys->name = *std::move(name);
    }
    return acceptor{[keys] {
        return std::make_unique<server_login>(keys);
    }};
}

} // namespace conclave::kerberos
