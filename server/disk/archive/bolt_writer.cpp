#include "server/disk/archive/bolt_writer.hpp"

#include <conclave/assert.hpp>

#include <concepts>
#include <utility>

namespace conclave::archive {

namespace {

template <std::unsigned_integral Number>
void append_little_endian(bytes& to, std::uint64_t number) {
    for (std::size_t index = 0; index < sizeof(Number); ++index, number >>= 8U) {
        to += static_cast<char>(number);
    }
}

void append_page_header(
    bytes& to, std::uint64_t number, bolt::page_type type, std::size_t count, std::uint64_t further
) {
    append_little_endian<std::uint64_t>(to, number);
    append_little_endian<std::uint16_t>(to, static_cast<std::uint16_t>(type));
    append_little_endian<std::uint16_t>(to, count);
    append_little_endian<std::uint32_t>(to, further);
}

/// The bytes that are missing up to the end of a page.
std::uint64_t padding_after(std::uint64_t size) {
    return (bolt_writer::page_size - size % bolt_writer::page_size) % bolt_writer::page_size;
}

} // namespace

bytes bolt_writer::beginning(std::uint64_t page_count) {
    bytes pages;
    for (std::uint64_t number = 0; number < freelist_page; ++number) {
        bytes meta;
        append_little_endian<std::uint32_t>(meta, bolt::magic);
        append_little_endian<std::uint32_t>(meta, bolt::version);
        append_little_endian<std::uint32_t>(meta, page_size);
        append_little_endian<std::uint32_t>(meta, 0);              // flags
        append_little_endian<std::uint64_t>(meta, page_count - 1); // the root
        append_little_endian<std::uint64_t>(meta, 0);              // its counter
        append_little_endian<std::uint64_t>(meta, freelist_page);
        append_little_endian<std::uint64_t>(meta, page_count);
        append_little_endian<std::uint64_t>(meta, number); // transaction n is on page n % 2
        append_little_endian<std::uint64_t>(meta, bolt::checksum(meta));
        append_page_header(pages, number, bolt::page_type::meta, 0, 0);
        pages += meta;
        pages.append(padding_after(pages.size()), '\0');
    }
    append_page_header(pages, freelist_page, bolt::page_type::freelist, 0, 0);
    pages.append(padding_after(pages.size()), '\0');
    return pages;
}

void bolt_writer::open_page::add(element next) {
    size += bolt::element_size + next.key.size() + next.value.size();
    elements.push_back(std::move(next));
}

/// The size of the file counts towards etcd's quota. So a leaf continues over further pages until
/// at most an eighth of it is padding, which is so from 8 pages on at the latest.
void bolt_writer::add(bytes_view key, bytes_view value) {
    constexpr std::uint64_t padding_divisor = 8;
    const std::uint64_t padding = padding_after(leaf_.size);
    const bool fits = bolt::element_size + key.size() + value.size() <= padding;
    if (!fits && padding * padding_divisor <= leaf_.size + padding) {
        add_child(0, write(leaf_, content::rows));
    }
    leaf_.add({bytes{key}, bytes{value}});
}

/// bbolt panics if it later removes rows below a branch that has only one child. So a full branch
/// passes its last child on to the next one, which may get no more than the new child.
void bolt_writer::add_child(std::size_t level, element child) {
    if (level == branches_.size()) {
        branches_.emplace_back();
    }
    open_page& branch = branches_[level];
    const bool fits = branch.size + bolt::element_size + child.key.size() <= page_size;
    if (!fits && branch.elements.size() > 2) {
        element passed = std::move(branch.elements.back());
        branch.elements.pop_back();
        branch.size -= bolt::element_size + passed.key.size();
        add_child(level + 1, write(branch, content::children));
        branch.add(std::move(passed));
    }
    branch.add(std::move(child));
}

void bolt_writer::end_bucket(bytes_view name) {
    element top = write(leaf_, content::rows);
    for (std::size_t level = 0; level < branches_.size(); ++level) {
        add_child(level, std::move(top));
        top = write(branches_[level], content::children);
    }
    branches_.clear();
    bytes header;
    append_little_endian<std::uint64_t>(header, top.page);
    header.resize(bolt::bucket_header_size);
    buckets_.add({bytes{name}, std::move(header)});
}

void bolt_writer::finish() {
    CONCLAVE_ASSERT(buckets_.size <= page_size); // `beginning` names the last page as the root
    static_cast<void>(write(buckets_, content::buckets));
}

bolt_writer::element bolt_writer::write(open_page& page, content of) {
    const auto [elements, size] = std::exchange(page, {});
    const std::uint64_t padding = padding_after(size);
    const std::uint64_t filled_count = (size + padding) / page_size;
    const std::uint64_t number = std::exchange(page_count_, page_count_ + filled_count);
    const auto type = of == content::children ? bolt::page_type::branch : bolt::page_type::leaf;
    append_page_header(out_, number, type, elements.size(), filled_count - 1);
    std::uint64_t distance = elements.size() * bolt::element_size; // from an element to its key
    for (const element& each : elements) {
        if (of == content::children) {
            append_little_endian<std::uint32_t>(out_, distance);
            append_little_endian<std::uint32_t>(out_, each.key.size());
            append_little_endian<std::uint64_t>(out_, each.page);
        } else {
            append_little_endian<std::uint32_t>(out_, of == content::buckets ? 1 : 0);
            append_little_endian<std::uint32_t>(out_, distance);
            append_little_endian<std::uint32_t>(out_, each.key.size());
            append_little_endian<std::uint32_t>(out_, each.value.size());
        }
        distance = distance - bolt::element_size + each.key.size() + each.value.size();
    }
    for (const element& each : elements) {
        out_ += each.key;
        out_ += each.value;
    }
    out_.append(padding, '\0');
    return {elements.empty() ? bytes{} : elements.front().key, {}, number};
}

} // namespace conclave::archive
