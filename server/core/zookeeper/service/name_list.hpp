/// The names of a listing that is made in several turns.
#pragma once

#include <conclave/function_ref.hpp>
#include <conclave/jute.hpp>

#include <map>
#include <optional>
#include <vector>

namespace conclave::zookeeper {

/// Names are added in the order of their places. Those that come or go later are noted beside them,
/// and merged in at the end.
class name_list {
public:
    void add(bytes_view name) {
        jute::writer{open_.encoded}(name);
        ++open_.count;
    }

    /// All names up to that place are added.
    void end_piece(bytes_view last_place);

    /// `name`: nothing if it is gone. Precondition: no name will be added at or before that place.
    void correct(bytes place, std::optional<bytes> name);

    /// Appends the list as a jute vector. Precondition: the last piece is ended.
    void write(bytes& out, function_ref<bytes(bytes_view name)> place_of) const;

    /// Bytes of the names.
    [[nodiscard]] std::size_t size() const { return size_; }

private:
    struct piece {
        bytes encoded;
        std::int32_t count = 0;
        bytes last_place;
    };

    std::vector<piece> pieces_;
    piece open_;
    std::map<bytes, std::optional<bytes>> corrections_;
    std::size_t size_ = 0;
};

} // namespace conclave::zookeeper
