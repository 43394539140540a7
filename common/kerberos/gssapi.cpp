#include "common/kerberos/gssapi.hpp"

#include "common/kerberos/kerberos.hpp"

#include <fmt/format.h>

#include <dlfcn.h>

namespace conclave::kerberos {

namespace {

constexpr std::size_t layers_size = 4;

result<library, std::string> open_library() {
    void* const handle = ::dlopen("libgssapi_krb5.so.2", RTLD_NOW | RTLD_LOCAL);
    if (handle == nullptr) {
        return unexpected{
            fmt::format("{}; install MIT Kerberos (Debian: libgssapi-krb5-2)", ::dlerror())};
    }
    const char* missing = nullptr;
    const auto find = [&]<class Pointer>(Pointer& into, const char* symbol) {
        into = reinterpret_cast<Pointer>(::dlsym(handle, symbol));
        missing = into == nullptr ? symbol : missing;
    };
    library found{};
    find(found.accept_sec_context, "gss_accept_sec_context");
    find(found.acquire_cred_from, "gss_acquire_cred_from");
    find(found.compare_name, "gss_compare_name");
    find(found.delete_sec_context, "gss_delete_sec_context");
    find(found.display_name, "gss_display_name");
    find(found.display_status, "gss_display_status");
    find(found.import_name, "gss_import_name");
    find(found.init_sec_context, "gss_init_sec_context");
    find(found.inquire_context, "gss_inquire_context");
    find(found.release_buffer, "gss_release_buffer");
    find(found.release_cred, "gss_release_cred");
    find(found.release_name, "gss_release_name");
    find(found.unwrap, "gss_unwrap");
    find(found.wrap, "gss_wrap");
    find(found.init_context, "krb5_init_context");
    find(found.free_context, "krb5_free_context");
    find(found.get_default_realm, "krb5_get_default_realm");
    find(found.free_default_realm, "krb5_free_default_realm");
    find(found.mechanism, "gss_mech_krb5");
    find(found.principal_name_type, "GSS_KRB5_NT_PRINCIPAL_NAME");
    find(found.service_name_type, "GSS_C_NT_HOSTBASED_SERVICE");
    if (missing != nullptr) {
        return unexpected{
            fmt::format("libgssapi_krb5 lacks {}; install MIT Kerberos 1.18 or later", missing)};
    }
    return found;
}

} // namespace

const result<library, std::string>& load_library() {
    static const result<library, std::string> loaded = open_library();
    return loaded;
}

std::string status::text() const {
    // With these two major codes, the minor code has the reason, such as "Clock skew too great".
    const bool is_general =
        GSS_ROUTINE_ERROR(major) == GSS_S_FAILURE || GSS_ROUTINE_ERROR(major) == GSS_S_NO_CRED;
    const bool uses_minor = is_general && minor != 0;
    OM_uint32 ignored = 0;
    OM_uint32 continuation = 0;
    owned<gss_buffer_desc> message;
    gss().display_status(
        &ignored,
        uses_minor ? minor : major,
        uses_minor ? GSS_C_MECH_CODE : GSS_C_GSS_CODE,
        GSS_C_NO_OID,
        &continuation,
        &message.value
    );
    return content_of(message);
}

// A release fails only for an invalid handle. An empty handle may exist without the library.

void release(gss_buffer_desc& buffer) {
    if (OM_uint32 ignored = 0; buffer.value != nullptr) {
        gss().release_buffer(&ignored, &buffer);
    }
}

void release(gss_name_t& name) {
    if (OM_uint32 ignored = 0; name != nullptr) {
        gss().release_name(&ignored, &name);
    }
}

void release(gss_cred_id_t& credential) {
    if (OM_uint32 ignored = 0; credential != nullptr) {
        gss().release_cred(&ignored, &credential);
    }
}

void release(gss_ctx_id_t& context) {
    if (OM_uint32 ignored = 0; context != nullptr) {
        gss().delete_sec_context(&ignored, &context, GSS_C_NO_BUFFER);
    }
}

gss_buffer_desc as_input(bytes_view data) {
    return {data.size(), const_cast<char*>(data.data())};
}

bytes content_of(const owned<gss_buffer_desc>& buffer) {
    return bytes{bytes_view{static_cast<const char*>(buffer.value.value), buffer.value.length}};
}

result<owned<gss_name_t>, std::string> import_name(bytes_view text, gss_OID type) {
    gss_buffer_desc input = as_input(text);
    owned<gss_name_t> name;
    status call;
    call.major = gss().import_name(&call.minor, &input, type, &name.value);
    if (call.has_failed()) {
        return unexpected{call.text()};
    }
    return name;
}

result<owned<gss_cred_id_t>, std::string> acquire_credential(
    bytes_view principal, gss_cred_usage_t usage, std::span<gss_key_value_element_desc> places
) {
    const auto name = principal.empty() ? owned<gss_name_t>{}
                                        : import_name(principal, *gss().principal_name_type);
    if (!name) {
        return unexpected{name.error()};
    }
    gss_OID_set_desc only_kerberos{1, *gss().mechanism};
    const gss_key_value_set_desc store{static_cast<OM_uint32>(places.size()), places.data()};
    owned<gss_cred_id_t> credential;
    status call;
    call.major = gss().acquire_cred_from(
        &call.minor,
        name->value,
        GSS_C_INDEFINITE,
        &only_kerberos,
        usage,
        places.empty() ? GSS_C_NO_CRED_STORE : &store,
        &credential.value,
        nullptr,
        nullptr
    );
    if (call.has_failed()) {
        return unexpected{call.text()};
    }
    return credential;
}

result<bytes, std::string> write_layers(gss_ctx_id_t context) {
    constexpr char layers[layers_size] = {no_security_layer, 0, 0, 0};
    gss_buffer_desc input = as_input({layers, layers_size});
    owned<gss_buffer_desc> token;
    status call;
    call.major =
        gss().wrap(&call.minor, context, 0, GSS_C_QOP_DEFAULT, &input, nullptr, &token.value);
    if (call.has_failed()) {
        return unexpected{call.text()};
    }
    return content_of(token);
}

result<unsigned, std::string> read_layers(gss_ctx_id_t context, bytes_view token) {
    gss_buffer_desc input = as_input(token);
    owned<gss_buffer_desc> layers;
    status call;
    call.major = gss().unwrap(&call.minor, context, &input, &layers.value, nullptr, nullptr);
    if (call.has_failed()) {
        return unexpected{call.text()};
    }
    if (layers.value.length < layers_size) {
        return unexpected{"the token about the SASL security layer is too short"};
    }
    return *static_cast<const unsigned char*>(layers.value.value);
}

std::string default_realm() {
    krb5_context context = nullptr;
    if (!load_library() || gss().init_context(&context) != 0) {
        return {};
    }
    std::string realm;
    if (char* found = nullptr; gss().get_default_realm(context, &found) == 0) {
        realm = found;
        gss().free_default_realm(context, found);
    }
    gss().free_context(context);
    return realm;
}

} // namespace conclave::kerberos
