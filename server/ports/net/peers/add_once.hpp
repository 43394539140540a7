/// Lists in which each item stands once.
#pragma once

#include <algorithm>
#include <vector>

namespace conclave::net {

/// Appends the item, unless it is there. For short lists.
template <class Item>
void add_once(std::vector<Item>& to, const Item& added) {
    if (std::find(to.begin(), to.end(), added) == to.end()) {
        to.push_back(added);
    }
}

} // namespace conclave::net
