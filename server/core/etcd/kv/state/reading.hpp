/// Carries out calls that only read.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/state/state.hpp"

#include <conclave/types.hpp>

#include <memory>

namespace conclave::kv {

/// A Range, a RangeStream, a HashKV, a Txn without writes, a LeaseLeases or the keys of a
/// LeaseTimeToLive, at the revision that is the newest at the first call of `work`.
///
/// It is carried out in steps, so that a list of a million keys does not delay other clients. A
/// compaction removes nothing that it needs.
/// Owner: the service; core thread only.
class reading {
public:
    /// `request` must have passed `examine`, and must be valid until `own_request` or the end.
    /// @param as  the header of the answer, except for the revision
    /// @param size_max  a larger answer fails with `request_too_large`
    reading(
        const state& from,
        method what,
        bytes_view request,
        const response_header& as,
        std::size_t size_max = default_answer_size_max
    );
    ~reading();
    reading(reading&&) noexcept;
    reading& operator=(reading&&) noexcept;

    /// For the calls about leases, before `work`. `known_fields` of the response follow its header.
    void set_lease_context(bytes_view user, bytes_view known_fields);

    /// Copies the request, because its memory is about to be reused. No effect after the first
    /// call.
    void own_request();

    /// @return true once it is finished
    [[nodiscard]] bool work(std::size_t& steps);

    /// Precondition: it is finished.
    [[nodiscard]] error failed() const;

    /// Precondition: it is finished, or a RangeStream. Of that, each call takes the keys that were
    /// found since the last one; header and count come at the end.
    [[nodiscard]] bytes take_answer();

    /// Takes the same without joining the pieces of a large answer. Only the message is set.
    [[nodiscard]] call_output take_output();

    /// Bytes of memory that it holds.
    [[nodiscard]] std::size_t size() const;

private:
    class content;
    std::unique_ptr<content> content_;
};

} // namespace conclave::kv
