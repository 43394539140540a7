#include "server/tools/from_etcd/bolt_file.hpp"

#include "server/disk/archive/bolt_format.hpp"
#include "server/tools/from_etcd/stored_fields.hpp"

namespace conclave::migration {

namespace {

namespace bolt = archive::bolt;

constexpr std::uint64_t page_size_min = 128;
constexpr int tree_depth_max = 64;

struct meta_page {
    std::uint64_t page_size{};
    std::uint64_t root{};
    std::uint64_t page_count{};
    std::uint64_t transaction{};
};

/// Returns nothing if the page is missing or has a wrong checksum.
std::optional<meta_page> read_meta(bytes_view content, std::uint64_t offset) {
    constexpr std::uint64_t checked_size = 56;
    if (content.size() < offset + page_size_min) {
        return std::nullopt;
    }
    const bytes_view meta = content.substr(offset + bolt::page_header_size);
    if (bolt::checksum(meta.substr(0, checked_size)) !=
        little_endian<std::uint64_t>(meta, checked_size)) {
        return std::nullopt;
    }
    if (const auto version = little_endian<std::uint32_t>(meta, 4); version != bolt::version) {
        refuse<damage>("it has version {} of bbolt's format instead of {}", version, bolt::version);
    }
    return meta_page{
        .page_size = little_endian<std::uint32_t>(meta, 8),
        .root = little_endian<std::uint64_t>(meta, 16),
        .page_count = little_endian<std::uint64_t>(meta, 40),
        .transaction = little_endian<std::uint64_t>(meta, 48)};
}

/// Without the first page the page size is unknown, so each possible one is tried.
std::optional<meta_page> find_second_meta(bytes_view content) {
    constexpr std::uint64_t page_size_max = std::uint64_t{16} << 20U;
    for (std::uint64_t size = page_size_min; size <= page_size_max; size *= 2) {
        if (const auto found = read_meta(content, size); found && found->page_size == size) {
            return found;
        }
    }
    return std::nullopt;
}

} // namespace

bool bolt_file::has_signature(bytes_view beginning) {
    return beginning.size() >= bolt::page_header_size + sizeof bolt::magic &&
           little_endian<std::uint32_t>(beginning, bolt::page_header_size) == bolt::magic;
}

bolt_file::bolt_file(bytes_view content) : content_(content) {
    const std::optional<meta_page> first = read_meta(content, 0);
    const std::optional<meta_page> second =
        first ? read_meta(content, first->page_size) : find_second_meta(content);
    if (!first && !second) {
        refuse<damage>(
            "{}",
            has_signature(content)
                ? "it has no meta page with a correct checksum"
                : "it does not begin like a database of etcd (unpack it if it is compressed)"
        );
    }
    has_torn_commit_ = !first || !second;
    const bool is_first_newer = !second || (first && first->transaction > second->transaction);
    const meta_page& newest = is_first_newer ? *first : *second;
    page_size_ = newest.page_size;
    if (page_size_ < page_size_min) {
        refuse<damage>("its page size is {}", page_size_);
    }
    page_count_ = newest.page_count;
    root_ = newest.root;
    if (const std::uint64_t present = content.size() / page_size_; present < page_count_) {
        refuse<damage>("it is truncated after {} of its {} pages", present, page_count_);
    }
}

void bolt_file::for_each(bytes_view bucket, visitor visit) const {
    if (const std::optional<bytes_view> root = find_bucket(bucket)) {
        visit_tree(*root, visit);
    }
}

std::optional<bytes_view> bolt_file::find(bytes_view bucket, bytes_view key) const {
    std::optional<bytes_view> found;
    for_each(bucket, [&](bytes_view each, bytes_view value) {
        if (each == key) {
            found = value;
        }
    });
    return found;
}

std::optional<bytes_view> bolt_file::find_bucket(bytes_view name) const {
    std::optional<bytes_view> found;
    visit_tree(page_at(root_), [&](bytes_view each, bytes_view row) {
        if (each == name) {
            const auto root =
                little_endian<std::uint64_t>(slice(row, 0, bolt::bucket_header_size), 0);
            // A small bucket has its only page inside of its row.
            found = root == 0 ? row.substr(bolt::bucket_header_size) : page_at(root);
        }
    });
    return found;
}

bytes_view bolt_file::page_at(std::uint64_t number) const {
    if (number >= page_count_) {
        refuse<damage>("it refers to page {}, but has only {} pages", number, page_count_);
    }
    const bytes_view page = content_.substr(number * page_size_);
    const std::uint64_t further_count = little_endian<std::uint32_t>(page, 12);
    if (little_endian<std::uint64_t>(page, 0) != number || further_count >= page_count_ - number) {
        refuse<damage>("page {} has a wrong header", number);
    }
    return page.substr(0, (1 + further_count) * page_size_);
}

void bolt_file::visit_tree(bytes_view root, visitor visit) const {
    walk state{visit, page_count_};
    visit_page(root, 0, state);
}

void bolt_file::visit_page(bytes_view page, int depth, walk& state) const {
    const auto number = little_endian<std::uint64_t>(page, 0);
    const bolt::page_type type{little_endian<std::uint16_t>(page, 8)};
    const auto count = little_endian<std::uint16_t>(page, 10);
    const bool is_in_cycle = depth > tree_depth_max || state.pages_left-- == 0;
    if (is_in_cycle || (type != bolt::page_type::branch && type != bolt::page_type::leaf)) {
        refuse<damage>("page {} does not belong into its tree", number);
    }
    for (std::uint64_t index = 0; index < count; ++index) {
        const std::uint64_t element = bolt::page_header_size + index * bolt::element_size;
        if (type == bolt::page_type::branch) {
            visit_page(page_at(little_endian<std::uint64_t>(page, element + 8)), depth + 1, state);
            continue;
        }
        const std::uint64_t key_offset = element + little_endian<std::uint32_t>(page, element + 4);
        const auto key_size = little_endian<std::uint32_t>(page, element + 8);
        const auto value_size = little_endian<std::uint32_t>(page, element + 12);
        const bytes_view key = slice(page, key_offset, key_size);
        if (key <= std::exchange(state.last_key, key)) {
            refuse<damage>("the rows of page {} are out of order", number);
        }
        state.visit(key, slice(page, key_offset + key_size, value_size));
    }
}

} // namespace conclave::migration
