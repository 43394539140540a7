/// Converts PEM files to the PKCS12 stores that Java 8 and later read.
#pragma once

#include <filesystem>
#include <string>

namespace conclave::authority {

/// Java requires a password. It is not a secret: the mode of the file protects the key.
inline constexpr const char* java_store_password = "changeit";

/// Both return the content of the store.
/// @throws std::runtime_error if the file cannot be used
[[nodiscard]] std::string java_key_store(const std::filesystem::path& key_and_certificate);
[[nodiscard]] std::string java_trust_store(const std::filesystem::path& certificates);

} // namespace conclave::authority
