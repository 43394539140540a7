/// The version and the commit of this program, in the forms in which it tells them.
#pragma once

namespace conclave {

/// One word, such as "0.3.0-1a2b3c4".
extern const char* const program_version;

/// For clients and monitoring. They parse the digits in front, and expect ZooKeeper's.
extern const char* const protocol_version;

} // namespace conclave
