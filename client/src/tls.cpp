#include "conclave/client/tls.hpp"

#include "common/certificates/client_context.hpp"

namespace conclave::client {

std::shared_ptr<boost::asio::ssl::context> make_tls_context(const tls_files& files) {
    namespace ssl = boost::asio::ssl;
    auto made = std::make_shared<ssl::context>(ssl::context::tls_client);
    tls::set_up_client(
        made->native_handle(),
        {files.trusted, files.certificate, files.private_key, files.private_key_password}
    );
    // The password also applies to keys that the application loads into the context.
    if (!files.private_key_password.empty()) {
        made->set_password_callback([password = files.private_key_password](
                                        std::size_t, ssl::context::password_purpose
                                    ) { return password; });
    }
    return made;
}

} // namespace conclave::client
