/// Reads Snappy as ZooKeeper's snapshots use it, in the framing of snappy-java: a header, then
/// blocks, each after its length.
#include "server/tools/maintenance/octet_source.hpp"

#include <conclave/jute.hpp>

#include <algorithm>
#include <array>
#include <snappy.h>

namespace conclave::maintenance {

namespace {

constexpr std::size_t block_size_max = std::size_t{64} << 20;

class snappy_source final : public octet_source {
public:
    explicit snappy_source(octet_source_pointer compressed) : compressed_(std::move(compressed)) {}

    result<std::size_t, std::string> read(std::span<char> into) override {
        while (taken_ == block_.size()) {
            const auto more = next_block();
            if (!more) {
                return unexpected{more.error()};
            }
            if (!*more) {
                return std::size_t{0};
            }
        }
        const std::size_t size = std::min(into.size(), block_.size() - taken_);
        std::copy_n(block_.data() + taken_, size, into.data());
        taken_ += size;
        return size;
    }

private:
    /// As many octets as are asked for, fewer at the end. Memory grows with what is there.
    result<bytes, std::string> fetch(std::size_t size) {
        bytes gathered;
        std::array<char, 65536> portion;
        while (gathered.size() < size) {
            const std::size_t wanted = std::min(portion.size(), size - gathered.size());
            const auto count = compressed_->read(std::span{portion.data(), wanted});
            if (!count) {
                return unexpected{count.error()};
            }
            if (*count == 0) {
                break;
            }
            gathered.append(portion.data(), *count);
        }
        return gathered;
    }

    result<bool, std::string> next_block() {
        static constexpr bytes_view magic{"\x82SNAPPY\0", 8};
        constexpr std::size_t header_size = 16; // the magic word and two versions
        if (!has_header_) {
            const auto header = fetch(header_size);
            if (!header || header->size() != header_size || !header->starts_with(magic)) {
                return unexpected{std::string{"it is no file of snappy-java"}};
            }
            has_header_ = true;
        }
        const auto prefix = fetch(sizeof(std::uint32_t));
        if (!prefix) {
            return unexpected{prefix.error()};
        }
        if (prefix->empty()) {
            return false;
        }
        std::uint32_t size = 0;
        jute::reader in{*prefix};
        in(size);
        if (!in.ok() || size > block_size_max) {
            return unexpected{std::string{"a block of snappy is cut off or too long"}};
        }
        const auto compressed = fetch(size);
        if (!compressed) {
            return unexpected{compressed.error()};
        }
        std::size_t decoded_size = 0;
        const bool is_decoded =
            compressed->size() == size &&
            snappy::GetUncompressedLength(compressed->data(), size, &decoded_size) &&
            decoded_size <= block_size_max && snappy::Uncompress(compressed->data(), size, &block_);
        if (!is_decoded) {
            return unexpected{std::string{"a block of snappy is damaged"}};
        }
        taken_ = 0;
        return true;
    }

    octet_source_pointer compressed_;
    bytes block_;
    std::size_t taken_ = 0;
    bool has_header_ = false;
};

} // namespace

octet_source_pointer make_snappy_source(octet_source_pointer compressed) {
    return std::make_unique<snappy_source>(std::move(compressed));
}

} // namespace conclave::maintenance
