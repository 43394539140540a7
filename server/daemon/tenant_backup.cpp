#include "server/daemon/tenant_backup.hpp"

#include "server/core/replica/applied_history.hpp"
#include "server/core/tenants/directory.hpp"

namespace conclave {

struct tenant_backup::reading {
    static tenant_id id_of(const bytes& name, rows::write_buffer& in) {
        const tenants::directory listed{in};
        const tenants::record* const found = listed.find(name);
        return found != nullptr ? found->id : throw std::runtime_error{"the tenant was deleted"};
    }

    reading(rows::table_reader& tables, const bytes& name)
        : whole(tables), own(whole, id_of(name, whole)) {}

    rows::write_buffer whole; ///< stays empty
    rows::write_buffer own;
    const tree::tree nodes{own, 0};
    archive::tenant_export exported{own, nodes};
};

tenant_backup::tenant_backup(std::unique_ptr<store::checkpoint_view> of, bytes name)
    : view_(std::move(of)), name_(std::move(name)) {}

tenant_backup::~tenant_backup() = default;

void tenant_backup::begin(bytes& out) {
    reading_ = std::make_unique<reading>(view_->tables(), name_);
    const replica::applied_history history{reading_->whole};
    const secret own = tenants::backup_secret_of(name_, history.password_key().value());
    bytes head;
    jute::writer{head}(archive::tenant_stream_head{
        zookeeper::tenant_zxids::read(reading_->own).shown(history.last_applied().at),
        history.row().time_ms,
        bytes(own.begin(), own.end()),
        reading_->nodes.current_digest()});
    out += archive::tenant_stream_magic;
    jute::writer{out}(head);
}

result<bool, store::store_error> tenant_backup::next(bytes& out) {
    if (is_complete_) {
        return false;
    }
    try {
        bytes part;
        reading_ == nullptr ? begin(part) : void();
        is_complete_ =
            !reading_->exported.next([&](rows::table in, bytes_view key, bytes_view value) {
                jute::writer{part}(std::to_underlying(in), key, value);
            });
        is_complete_ ? jute::writer{part}(archive::tenant_stream_end) : void();
        view_->tables().require_readable();
        out += part;
        return true;
    } catch (const std::runtime_error& problem) { // rows::corrupt_state is one
        return unexpected{store::store_error{store::store_errc::io, problem.what()}};
    }
}

} // namespace conclave
