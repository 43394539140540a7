#include "server/disk/store/order_check.hpp"

#include "server/disk/store/tree_path.hpp"

#include <utility>

namespace conclave::store {

/// A key between two others takes the way that both of them take.
void verify_order(
    const checked_pages& pages,
    const commit_layout& of,
    function_ref<void(rows::table in, bytes_view key)> after_leaf
) {
    for (const rows::table table : rows::all_tables) {
        tree_path scan{pages, of.tree_of(table)};
        tree_path search = scan;
        if (scan.depth() == 0) {
            continue;
        }
        scan.search({});
        bytes_view last;
        do {
            const tree_path::level& leaf = scan.leaf();
            for (std::size_t index = 0; index < leaf.count; ++index) {
                const bytes_view key = scan.key(leaf, index);
                if (order_of(std::exchange(last, key), key) >= 0) {
                    pages.report(leaf.page, "the rows of a table are out of order");
                }
            }
            for (const bytes_view key : {scan.key(leaf, 0), last}) {
                if (!search.search(key) || search.leaf().page != leaf.page) {
                    pages.report(leaf.page, "a search misses the rows there");
                }
            }
            if (!of.used.contains(leaf.page)) {
                pages.report(leaf.page, "the page has rows, but is listed as free");
            }
            after_leaf(table, last);
        } while (scan.step(scan.depth() - 1, tree_path::direction::right));
    }
}

} // namespace conclave::store
