/// Recognizes files that are not text, so that nothing reads them as a configuration and prints
/// their bytes.
#pragma once

#include <conclave/types.hpp>

#include <string>

namespace conclave::configuration {

/// Returns "the file is compressed with gzip; unpack it first" or a similar sentence, if the file
/// is compressed or an archive. Else returns an empty text. The first 512 bytes are enough.
[[nodiscard]] std::string objection_to_packed_file(bytes_view beginning);

/// Does the same for any file that is not text. Text may be in UTF-16, and may have a few control
/// characters.
[[nodiscard]] std::string objection_to_binary_file(bytes_view content);

} // namespace conclave::configuration
