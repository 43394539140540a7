/// Loads MIT's GSSAPI library, and owns the objects that it returns.
#pragma once

#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <gssapi/gssapi_ext.h>
#include <krb5/krb5.h>
#include <span>
#include <string>
#include <utility>

namespace conclave::kerberos {

struct library {
    decltype(&gss_accept_sec_context) accept_sec_context;
    decltype(&gss_acquire_cred_from) acquire_cred_from;
    decltype(&gss_compare_name) compare_name;
    decltype(&gss_delete_sec_context) delete_sec_context;
    decltype(&gss_display_name) display_name;
    decltype(&gss_display_status) display_status;
    decltype(&gss_import_name) import_name;
    decltype(&gss_init_sec_context) init_sec_context;
    decltype(&gss_inquire_context) inquire_context;
    decltype(&gss_release_buffer) release_buffer;
    decltype(&gss_release_cred) release_cred;
    decltype(&gss_release_name) release_name;
    decltype(&gss_unwrap) unwrap;
    decltype(&gss_wrap) wrap;
    decltype(&krb5_init_context) init_context;
    decltype(&krb5_free_context) free_context;
    decltype(&krb5_get_default_realm) get_default_realm;
    decltype(&krb5_free_default_realm) free_default_realm;
    const gss_OID* mechanism;
    const gss_OID* principal_name_type; ///< user/host@REALM
    const gss_OID* service_name_type;   ///< service@host
};

/// Loads the library with the first call. Thread-safe.
[[nodiscard]] const result<library, std::string>& load_library();

/// This function and all that follow require that `load_library` has succeeded.
[[nodiscard]] inline const library& gss() {
    return *load_library();
}

/// Each call of GSSAPI reports two codes.
struct status {
    OM_uint32 major = 0;
    OM_uint32 minor = 0;

    [[nodiscard]] bool has_failed() const { return GSS_ERROR(major) != 0; }

    /// Returns the library's message. Call it on the thread of the failed call.
    [[nodiscard]] std::string text() const;
};

void release(gss_buffer_desc& buffer);
void release(gss_name_t& name);
void release(gss_cred_id_t& credential);
void release(gss_ctx_id_t& context);

/// Releases `value`, which a call of the library fills in.
template <class Value>
struct owned {
    Value value{};

    owned() = default;

    owned(owned&& other) noexcept : value(std::exchange(other.value, {})) {}

    owned& operator=(owned&& other) noexcept {
        std::swap(value, other.value);
        return *this;
    }

    ~owned() { release(value); }
};

[[nodiscard]] gss_buffer_desc as_input(bytes_view data);
[[nodiscard]] bytes content_of(const owned<gss_buffer_desc>& buffer);

[[nodiscard]] result<owned<gss_name_t>, std::string> import_name(bytes_view text, gss_OID type);

/// An empty `principal` leaves the choice to the library. `places` name keytab and caches.
[[nodiscard]] result<owned<gss_cred_id_t>, std::string> acquire_credential(
    bytes_view principal, gss_cred_usage_t usage, std::span<gss_key_value_element_desc> places
);

/// The last two tokens of a login are signed, and negotiate a security layer: one byte with a bit
/// for each layer, three with a buffer size, and from the client a claimed name (RFC 4752, 3.1).
inline constexpr unsigned no_security_layer = 1;

/// Returns the token that offers or chooses `no_security_layer`.
[[nodiscard]] result<bytes, std::string> write_layers(gss_ctx_id_t context);

/// Verifies such a token and returns its bits. A claimed name is ignored.
[[nodiscard]] result<unsigned, std::string> read_layers(gss_ctx_id_t context, bytes_view token);

} // namespace conclave::kerberos
