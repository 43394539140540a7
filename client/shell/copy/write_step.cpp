#include "client/shell/copy/write_step.hpp"

#include <utility>
#include <vector>

namespace conclave::shell {

namespace {

template <class Request>
write_step step_of(opcode type, const Request& request) {
    write_step step{type, std::string{request.path}, {}};
    jute::writer{step.record}(request);
    return step;
}

create_ttl_request creation_of(const std::string& path, const node_contents& contents) {
    static const client::acl open = client::open_acl();
    const lifetime life = lifetime_of(contents.mode);
    return {
        path,
        contents.data_view(),
        records_of(contents.access.empty() ? open : contents.access),
        static_cast<std::int32_t>(life.mode),
        life.ttl_ms};
}

} // namespace

std::size_t write_step::size() const {
    constexpr std::size_t header_size = 9;
    return header_size + record.size();
}

write_step create_step(const std::string& path, const node_contents& contents) {
    create_ttl_request request = creation_of(path, contents);
    const auto mode = static_cast<create_mode>(request.flags);
    if (mode == create_mode::persistent_ttl) {
        return step_of(opcode::create_ttl, request);
    }
    return step_of(
        mode == create_mode::container ? opcode::create_container : opcode::create,
        create_request{path, request.data, std::move(request.acl), request.flags}
    );
}

write_step create_copy_step(const std::string& path, const node_contents& contents) {
    return step_of(opcode::create_copy, creation_of(path, contents));
}

write_step
set_data_step(const std::string& path, const node_contents& contents, std::int32_t version) {
    return step_of(opcode::set_data, set_data_request{path, contents.data_view(), version});
}

write_step set_acl_step(const std::string& path, const client::acl& entries, std::int32_t version) {
    return step_of(opcode::multi_set_acl, set_acl_request{path, records_of(entries), version});
}

write_step delete_step(const std::string& path, std::int32_t version) {
    return step_of(opcode::remove, delete_request{path, version});
}

write_step check_step(const check_request& wanted) {
    return step_of(opcode::check, wanted);
}

write_step check_step(const check_node_request& wanted) {
    write_step step = step_of(opcode::check_node, wanted);
    step.binds_next = true;
    return step;
}

write_step metadata_step(
    const std::string& path,
    std::optional<std::uint32_t> next_sequence,
    const std::optional<node_mode>& mode
) {
    const std::int32_t parts = (next_sequence ? set_metadata_request::has_sequence : 0) |
                               (mode ? set_metadata_request::has_lifetime : 0);
    return step_of(
        opcode::set_metadata,
        set_metadata_request{
            path, parts, next_sequence.value_or(0), lifetime_of(mode.value_or(node_mode{}))}
    );
}

} // namespace conclave::shell
