/// The version and the commit of this program.
#pragma once

namespace conclave::shell {

/// Such as "conclave 0.3.0-1a2b3c4".
extern const char* const version_text;

/// The answer of the command `version` in the place of zkCli.sh.
extern const char* const zkcli_version_text;

} // namespace conclave::shell
