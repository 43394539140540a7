#include "server/tools/maintenance/tenant_copy.hpp"

#include "server/core/zookeeper/tree/reserved.hpp"
#include "server/disk/archive/tenant_export.hpp"
#include "server/tools/maintenance/archive_reader.hpp"
#include "server/tools/maintenance/founding.hpp"
#include "server/tools/maintenance/progress.hpp"

namespace conclave::maintenance {

namespace {

template <class Value>
Value or_throw(result<Value, std::string>&& made) {
    if (!made) {
        throw std::runtime_error{made.error()};
    }
    if constexpr (!std::is_void_v<Value>) {
        return *std::move(made);
    }
}

archive::tenant_stream_head read_tenant_stream(octet_source& from, tenant_copy& to) {
    archive_reader in{from};
    archive::tenant_stream_head head;
    if (in.take(archive::tenant_stream_magic.size()) != archive::tenant_stream_magic) {
        in.fail("it has another format: use the program of the server's release");
    }
    jute::reader{in.text()}(head);
    for (auto table = in.number<std::uint8_t>(); in.ok() && table != archive::tenant_stream_end;
         table = in.number<std::uint8_t>()) {
        const bytes key{in.text()};
        const bytes_view value = in.text();
        if (table >= rows::table_count || key.empty()) {
            in.fail("a row cannot be decoded");
        }
        in.ok() ? to.add(rows::table{table}, key, value) : void();
    }
    if (!in.ok()) {
        throw std::runtime_error{"the server's answer cannot be read: " + in.problem()};
    }
    return head;
}

void write_snapshot(tenant_copy& of, function_ref<bool(bytes_view)> sink) {
    const auto stream = of.checkpoint().open_snapshot();
    for (bytes part;; part.clear()) {
        const auto more = stream ? (*stream)->next(part) : unexpected{stream.error()};
        if (!more) {
            throw std::runtime_error{more.error().text};
        }
        if (!sink(part) || !*more) {
            return; // the sink reports its own failure
        }
        progress::current().stop_if_interrupted();
    }
}

} // namespace

tenant_copy::tenant_copy(const std::filesystem::path& directory, form wanted)
    : checkpoint_(or_throw(checkpoint_builder::open(directory)))
    , rows_(wanted == form::of_default ? checkpoint_->rows() : of_tenant_)
    , nodes_(rows_, founding::draw_number()) {
    if (rows_.is_of_tenant()) {
        zookeeper::tenant_zxids{}.write(rows_); // the publication decides them
    }
}

void tenant_copy::add(rows::table in, bytes_view key, bytes_view value) {
    if (in != rows::table::node) {
        rows_.insert(in, key, value);
    } else if (const std::optional<tree::node_view> node = tree::decode_node(value)) {
        nodes_.put(key, node->head, node->acl, node->data);
    } else {
        throw std::runtime_error{"the record of a znode fails its checksum"};
    }
    progress::current().advance(static_cast<std::int64_t>(key.size() + value.size()));
    save_if_large();
}

void tenant_copy::save_if_large() {
    or_throw(checkpoint_->save_if_large());
}

/// The members of the old cluster would lead clients away.
void tenant_copy::clear_members() {
    if (const std::optional<tree::node_view> found = nodes_.find(tree::config_path)) {
        const tree::node_head head = found->head;
        const bytes acl{found->acl};
        nodes_.erase(tree::config_path);
        nodes_.put(tree::config_path, head, acl, bytes_view{""});
    }
}

core::state_facts tenant_copy::verify(const std::optional<rows::digest>& of_nodes) {
    progress::current().begin("verifying every znode and key");
    if (of_nodes) {
        if (nodes_.current_digest() != *of_nodes) {
            throw std::runtime_error{"the digest of the znodes differs from that of the source"};
        }
        clear_members();
        nodes_.finish();
    }
    state_.emplace(rows_, founding::draw_number());
    state_->znodes.save();
    state_->keys.save();
    or_throw(checkpoint_->save()
    ); // the checksums of rows are compared when they come from the disk
    return core::check_tenant(*state_);
}

result<void, std::string> convert_tenant_stream(
    const std::filesystem::path& file,
    const std::filesystem::path& scratch,
    function_ref<bool(bytes_view)> sink
) {
    std::error_code ignored;
    const auto remove = [&](const std::filesystem::path* which) {
        std::filesystem::remove_all(*which, ignored);
    };
    remove(&scratch);
    const std::unique_ptr<const std::filesystem::path, decltype(remove)> guard{&scratch, remove};
    try {
        tenant_copy copy{scratch, tenant_copy::form::of_default};
        progress::current().begin("building the snapshot");
        const auto head = read_tenant_stream(*or_throw(open_source(file.string())), copy);
        copy.verify(head.of_nodes);
        replica::history_row history =
            imported_history(head.at, copy.state().digest(), head.time_ms);
        history.password_key = head.secret;
        or_throw(copy.checkpoint().save(history));
        write_snapshot(copy, sink);
        return {};
    } catch (const interruption&) {
        throw;
    } catch (const std::runtime_error& problem) {
        return unexpected{std::string{problem.what()}};
    }
}

} // namespace conclave::maintenance
