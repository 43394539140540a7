#include "client/shell/copy/node_spool.hpp"

#include <conclave/jute.hpp>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace conclave::shell {

namespace {

struct spool_record {
    bytes_view path;
    std::uint64_t number{};
    std::optional<bytes_view> data;
    std::vector<acl_record> acl;
    lifetime life;
    bool has_next_sequence{};
    std::uint32_t next_sequence{};
    zxid czxid;
    client::data_version version;
    client::acl_version aversion;

    static void fields(auto& archive, auto& record) {
        archive(record.path, record.number, record.data, record.acl, record.life);
        archive(record.has_next_sequence, record.next_sequence);
        archive(record.czxid, record.version, record.aversion);
    }
};

/// @param record  the buffer to read into
outcome<spooled_node> read_node(std::istream& file, bytes& record) {
    std::uint32_t size = 0;
    record.resize(sizeof size);
    file.read(record.data(), sizeof size);
    jute::reader{record}(size);
    record.resize(file ? size : 0);
    file.read(record.data(), static_cast<std::streamsize>(record.size()));
    spool_record read;
    jute::reader in{record};
    in(read);
    if (!file || !in.ok()) {
        return failed_because("a temporary file cannot be read: check the disk of $TMPDIR");
    }
    spooled_node node{std::string{read.path}, read.number, {}};
    node_contents& contents = node.contents;
    contents.data = read.data.value_or("");
    contents.is_null = !read.data;
    contents.access = entries_of(read.acl);
    contents.mode = mode_of(read.life);
    if (read.has_next_sequence) {
        contents.next_sequence = read.next_sequence;
    }
    contents.stat.czxid = read.czxid;
    contents.stat.version = read.version;
    contents.stat.aversion = read.aversion;
    return node;
}

} // namespace

void node_spool::add(const std::string& path, const node_contents& contents) {
    is_sorted_ = is_sorted_ && (count_ == 0 || std::is_lteq(compare_in_walk(last_path_, path)));
    last_path_ = path;
    write(path, count_++, contents);
}

void node_spool::write(const std::string& path, std::size_t number, const node_contents& contents) {
    record_.clear();
    {
        const jute::frame_scope frame{record_};
        jute::writer{record_}(spool_record{
            path,
            number,
            contents.data_view(),
            records_of(contents.access),
            lifetime_of(contents.mode),
            contents.next_sequence.has_value(),
            contents.next_sequence.value_or(0),
            contents.stat.czxid,
            contents.stat.version,
            contents.stat.aversion});
    }
    *file_ << record_;
}

outcome<> node_spool::finish() {
    const auto written = rewind();
    return written && !is_sorted_ ? sort() : written;
}

outcome<> node_spool::sort() {
    std::vector<std::pair<std::string, std::streamoff>> places;
    for (std::streamoff offset = 0; places.size() < count_;) {
        auto node = read_node(*file_, record_);
        if (!node) {
            return unexpected{node.error()};
        }
        places.emplace_back(std::move(node->path), offset);
        offset += static_cast<std::streamoff>(sizeof(std::uint32_t) + record_.size());
    }
    std::ranges::stable_sort(places, [](const auto& left, const auto& right) {
        return std::is_lt(compare_in_walk(left.first, right.first));
    });
    const std::unique_ptr<std::iostream> unsorted = std::exchange(file_, make_scratch_file());
    for (const auto& [path, offset] : places) {
        const auto node = read_node(unsorted->seekg(offset), record_);
        if (!node) {
            return unexpected{node.error()};
        }
        write(path, node->number, node->contents);
    }
    return rewind();
}

outcome<> node_spool::rewind() {
    read_count_ = 0;
    return rewind_scratch_file(*file_);
}

outcome<std::optional<spooled_node>> node_spool::next() {
    if (read_count_ == count_) {
        return std::optional<spooled_node>{};
    }
    ++read_count_;
    auto node = read_node(*file_, record_);
    if (!node) {
        return unexpected{node.error()};
    }
    return std::optional{*std::move(node)};
}

outcome<> node_spool::for_each(function_ref<outcome<>(spooled_node& node)> take) {
    outcome<> done = rewind();
    for (; done && read_count_ < count_; ++read_count_) {
        auto node = read_node(*file_, record_);
        done = node ? take(*node) : unexpected{node.error()};
    }
    return done;
}

} // namespace conclave::shell
