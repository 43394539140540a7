#include "server/system/tls/certificate_text.hpp"

#include "common/certificates/subject_name.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

namespace conclave::tls {

std::string describe_certificate(X509* certificate, const store_settings& in) {
    std::string description = fmt::format(
        "the certificate \"{}\"",
        text::without_controls(subject_text(X509_get_subject_name(certificate)))
    );
    int size = 0;
    if (const unsigned char* const alias = X509_alias_get0(certificate, &size)) {
        description +=
            fmt::format(" (alias {})", text::without_controls(std::string(alias, alias + size)));
    }
    description += " in " + in.location;
    return in.key_prefix.empty() ? description
                                 : fmt::format("{} ({}.location)", description, in.key_prefix);
}

} // namespace conclave::tls
