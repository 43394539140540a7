/// The names of the holders of certificates, as Java's `X500Principal` prints them: the ids of the
/// scheme x509.
#pragma once

#include <conclave/types.hpp>

#include <openssl/x509.h>

namespace conclave::tls {

/// RFC 2253: from the most special part to the most general, such as "CN=alice,O=Example,C=DE".
/// Attributes without a short name in that document appear as numbers, with their value in
/// hexadecimal digits.
[[nodiscard]] bytes subject_text(const X509_NAME* name);

/// Returns the last common name, which is the one that etcd uses; empty if there is none.
[[nodiscard]] bytes common_name(const X509_NAME* name);

/// Returns the tenant that an organizational unit (OU) selects; empty for `default`. Units that
/// select several tenants, or none, give a name that no tenant can have.
[[nodiscard]] bytes tenant_in(const X509_NAME* name);

} // namespace conclave::tls
