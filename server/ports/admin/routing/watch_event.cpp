#include "server/ports/admin/routing/watch_event.hpp"

#include "server/ports/admin/facts/values.hpp"

#include <conclave/path.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <variant>

namespace conclave::admin {

namespace {

void append_family_event(event_type type, bytes_view path, zxid at, std::vector<watch_event>& to) {
    to.push_back({at, type, bytes{path}});
    to.push_back({at, event_type::children_changed, bytes{path::parent_of(path)}});
}

std::optional<std::uint32_t> parse_count(bytes_view text) {
    const auto count = text::to_number<std::uint32_t>(text);
    return count != 0U ? count : std::nullopt;
}

} // namespace

void append_events(const entries::transaction& of, zxid at, std::vector<watch_event>& to) {
    if (const auto* changes = std::get_if<entries::tree_changes>(&of.what)) {
        for (const tree::change& each : changes->changes) {
            if (const auto* created = std::get_if<tree::create_node>(&each)) {
                append_family_event(event_type::created, created->path, at, to);
            } else if (const auto* deleted = std::get_if<tree::delete_node>(&each)) {
                append_family_event(event_type::deleted, deleted->path, at, to);
            } else if (const auto* written = std::get_if<tree::set_data>(&each)) {
                to.push_back({at, event_type::data_changed, written->path});
            }
        }
    } else if (const auto* closed = std::get_if<entries::close_session>(&of.what)) {
        for (const bytes& path : closed->ephemerals) {
            append_family_event(event_type::deleted, path, at, to);
        }
    }
}

bool watch_scope::covers(const watch_event& told) const {
    if (!is_recursive) {
        return told.path == path;
    }
    if (told.type == event_type::children_changed || !told.path.starts_with(path)) {
        return false;
    }
    return path == "/" || told.path.size() == path.size() || told.path[path.size()] == '/';
}

bytes text_of(event_id id) {
    return id.number == 1 ? hex(id.at.value) : fmt::format("{}.{}", hex(id.at.value), id.number);
}

std::optional<event_id> parse_event_id(bytes_view text) {
    const std::size_t dot = text.find('.');
    const auto at = parse_zxid(text.substr(0, dot));
    const auto number =
        dot == bytes_view::npos ? std::optional{1U} : parse_count(text.substr(dot + 1));
    return at && number ? std::optional{event_id{*at, *number}} : std::nullopt;
}

} // namespace conclave::admin
