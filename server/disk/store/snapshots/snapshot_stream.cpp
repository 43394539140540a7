#include "server/disk/store/snapshots/snapshot_stream.hpp"

#include "server/disk/store/reading/checkpoint_reader.hpp"

#include <conclave/assert.hpp>
#include <conclave/jute.hpp>

#include <optional>
#include <utility>

namespace conclave::store {

/// How far a stream has come: the header, then table by table, then the trailer.
class snapshot_stream::position {
public:
    position(
        const std::shared_ptr<environment>& in,
        bytes_view cluster_id,
        const checkpoint_settings& settings
    )
        : file_(in->file().name())
        , reader_(in, settings)
        , cluster_id_(cluster_id)
        , resident_size_max_(settings.resident_size_max) {
        reader_.read_offline();
    }

    [[nodiscard]] result<void, store_error> begin() { return reader_.begin(); }

    result<bool, store_error> next(bytes& out) {
        if (is_complete_) {
            return false;
        }
        const auto read = catching_damage(file_, [&] {
            if (!blocks_) {
                return append_header(out);
            }
            fill_payload();
            payload_.empty() ? append_trailer(out) : append_rows(out);
        });
        return read ? result<bool, store_error>{true} : unexpected{read.error()};
    }

    [[nodiscard]] result<std::optional<bytes>, store_error> meta_row(bytes_view name) const {
        std::optional<bytes> row;
        const auto read =
            catching_damage(file_, [&] { row = reader_.get(rows::table::meta, name); });
        if (!read) {
            return unexpected{read.error()};
        }
        return row;
    }

    [[nodiscard]] const snapshot_totals& totals() const { return totals_; }

private:
    void append_header(bytes& out) {
        const std::int32_t format = reader_.row_format();
        blocks_.emplace(out);
        bytes payload;
        jute::writer{payload}(snapshot_header{snapshot_stream_version, format, cluster_id_});
        blocks_->append(out, block_kind::header, payload);
    }

    void append_rows(bytes& out) {
        blocks_->append(out, block_kind::rows, payload_);
        ++totals_.block_count;
        reader_.trim_resident(resident_size_max_);
    }

    void append_trailer(bytes& out) {
        bytes payload;
        jute::writer{payload}(totals_);
        blocks_->append(out, block_kind::trailer, payload);
        is_complete_ = true;
    }

    void fill_payload() {
        payload_.clear();
        bool is_full = false;
        const auto append_row = [&](bytes_view key, bytes_view value) {
            const rows::table in = all_tables.at(table_);
            is_full = payload_.size() >= snapshot_block_size;
            if (is_full) {
                next_key_ = key;
            } else if (in != rows::table::meta || key != format_version_key) { // is in the header
                jute::writer{payload_}(
                    static_cast<std::uint8_t>(in),
                    static_cast<std::uint16_t>(key.size()),
                    static_cast<std::uint32_t>(value.size())
                );
                payload_ += key;
                payload_ += value;
                ++totals_.row_count;
                totals_.size += static_cast<std::int64_t>(key.size() + value.size());
            }
            return !is_full;
        };
        while (!is_full && table_ < all_tables.size()) {
            reader_.scan_from(all_tables.at(table_), {}, std::exchange(next_key_, {}), append_row);
            table_ += is_full ? 0 : 1;
        }
        reader_.require_readable();
    }

    std::filesystem::path file_;
    checkpoint_reader reader_;
    bytes cluster_id_;
    std::size_t resident_size_max_;
    std::optional<block_writer> blocks_; ///< once the header was given
    std::size_t table_ = 0;
    bytes next_key_; ///< in that table
    bytes payload_;
    snapshot_totals totals_;
    bool is_complete_ = false;
};

snapshot_stream::snapshot_stream(std::unique_ptr<position> at) : at_(std::move(at)) {}

snapshot_stream::~snapshot_stream() = default;

result<std::unique_ptr<snapshot_stream>, store_error> snapshot_stream::begin(
    const std::shared_ptr<environment>& in,
    bytes_view cluster_id,
    const checkpoint_settings& settings
) {
    CONCLAVE_ASSERT(cluster_id.size() <= cluster_id_size_max);
    auto at = std::make_unique<position>(in, cluster_id, settings);
    if (auto begun = at->begin(); !begun) {
        return unexpected{begun.error()};
    }
    return std::unique_ptr<snapshot_stream>{new snapshot_stream{std::move(at)}};
}

result<bool, store_error> snapshot_stream::next(bytes& out) {
    return at_->next(out);
}

result<std::optional<bytes>, store_error> snapshot_stream::meta_row(bytes_view name) const {
    return at_->meta_row(name);
}

const snapshot_totals& snapshot_stream::totals() const {
    return at_->totals();
}

} // namespace conclave::store
