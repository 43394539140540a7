#include "server/core/zookeeper/tree/descendant_walk.hpp"

#include "server/core/rows/corrupt_state.hpp"

namespace conclave::tree {

bool descendant_walk::work(const tree& nodes, std::size_t& steps) {
    while (!places_.empty() && steps != 0) {
        bytes parent; // the name of a child that has children
        const auto count = [&](bytes_view name, bytes_view record) {
            const std::optional<node_view> node = decode_node(record);
            if (!node) {
                throw rows::corrupt_state{
                    rows::table::node, path_, "the record of a child is damaged"};
            }
            total_ = total_ + quota_usage{1, node->data_size()};
            rows::spend(steps, record.size() / rows::bytes_per_step);
            if (node->head.num_children > 0) {
                parent = name;
            }
            return parent.empty();
        };
        const bool is_complete =
            nodes.walk_children(path_, places_.back(), steps, rows::value_part::whole, count);
        if (nodes.turn().has_paused) {
            return false;
        }
        rows::spend(steps, 1 + path_.size() / rows::bytes_per_step);
        if (!parent.empty()) {
            path_.append(1, '/').append(parent);
            places_.emplace_back();
        } else if (is_complete) {
            places_.pop_back();
            path_.resize(places_.empty() ? root_size_ : path_.rfind('/'));
        }
    }
    return places_.empty();
}

void descendant_walk::on_event(const tree& nodes, event_type type, bytes_view path) {
    if ((type == event_type::created || type == event_type::deleted) && has_passed(nodes, path)) {
        total_.count += type == event_type::created ? 1 : -1;
    }
}

bool descendant_walk::has_passed(const tree& nodes, bytes_view path) const {
    const bytes_view root = bytes_view{path_}.substr(0, root_size_);
    if (path.size() <= root.size() || !path.starts_with(root) || path[root.size()] != '/') {
        return false;
    }
    bytes_view rest = path.substr(root.size());
    for (const bytes& reached : places_) {
        const bytes_view name = rest.substr(1, rest.find('/', 1) - 1);
        rest.remove_prefix(1 + name.size());
        const bytes place = nodes.place_of_child(name);
        if (place != reached || rest.empty()) {
            return place <= reached;
        }
    }
    return true; // below a child that the walk has left
}

} // namespace conclave::tree
