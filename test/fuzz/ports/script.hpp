/// The input of the fuzz targets of ports: bytes for a socket, with marks that mutations can use.
///
/// A mutation that changes the size of a body breaks every length around it, and a small input
/// never shows work that grows with the square of its size. So `<<`, a letter, some content and
/// `>>` stand for:
///
///     <<0 to <<9   the content 1, 3, 9 ... 19,683 times
///     <<#>>        the number of the current repetition, in decimal digits
///     <<i  <<v     the content after its length, as four bytes or as a varint
///     <<b          "Content-Length: N", an empty line, and the content
///     <<f          a frame of HTTP/2: the content begins with type, flags and stream
///     <<p          a frame between servers: length, checksum, content
///     <<.>>        the server runs before more is sent
///     <<n>>        the rest is sent on a new connection; the earlier ones stay open
///
/// With any other letter, the content stands for itself. All other bytes are sent as they are.
#pragma once

#include <conclave/types.hpp>

#include <vector>

namespace conclave::fuzz {

struct script_step {
    bool connects = false; ///< true for the first step
    bytes data;
};

/// Returns at least one step. Repetitions end early at about 64 KiB.
[[nodiscard]] std::vector<script_step> read_script(bytes_view input);

} // namespace conclave::fuzz
