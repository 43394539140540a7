#include "client/shell/difference_list.hpp"
#include "client/shell/scratch_file.hpp"
#include "client/shell/subtree_walk.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

using namespace conclave;
using namespace conclave::shell;

namespace {

listed_node node_at(std::string path, std::size_t depth) {
    listed_node node;
    node.path = std::move(path);
    node.depth = depth;
    return node;
}

std::vector<std::string> paths_of(const node_source& nodes) {
    std::vector<std::string> paths;
    for (auto node = nodes(); node && *node; node = nodes()) {
        paths.push_back((*node)->path);
    }
    return paths;
}

} // namespace

TEST_CASE("subtree walk: a list of nodes is read as often as it is rewound", "[shell][walk]") {
    node_list listed;
    for (const auto& [path, depth] :
         {std::pair{"/a", 0}, {"/a/b", 1}, {"/a/b/c d", 2}, {"/a/x", 1}}) {
        listed.add(node_at(path, static_cast<std::size_t>(depth)));
    }
    CHECK(listed.count() == 4);
    for (int time = 0; time < 2; ++time) {
        REQUIRE(listed.rewind());
        const auto first = listed.next();
        REQUIRE((first && *first));
        CHECK((*first)->path == "/a");
        CHECK(paths_of([&] {
                  return listed.next();
              }) == std::vector<std::string>{"/a/b", "/a/b/c d", "/a/x"});
    }
    REQUIRE(listed.rewind());
    children_first deletable{[&] {
        return listed.next();
    }};
    CHECK(paths_of([&] {
              return deletable.next();
          }) == std::vector<std::string>{"/a/b/c d", "/a/b", "/a/x", "/a"});
}

TEST_CASE("subtree walk: a list without nodes has none", "[shell][walk]") {
    node_list listed;
    REQUIRE(listed.rewind());
    CHECK(paths_of([&] { return listed.next(); }).empty());
    children_first deletable{[&] {
        return listed.next();
    }};
    CHECK(paths_of([&] { return deletable.next(); }).empty());
}

TEST_CASE(
    "subtree walk: a node comes before its children and these before its siblings", "[shell][walk]"
) {
    const std::vector<std::string> in_order = {
        "", "a", "a/b", "a/b/c", "a/z", "a b", "a-b", "a.b", "a0", "\xc3\xa4"};
    for (std::size_t left = 0; left < in_order.size(); ++left) {
        for (std::size_t right = 0; right < in_order.size(); ++right) {
            CHECK(compare_in_walk(in_order[left], in_order[right]) == (left <=> right));
        }
    }
}

TEST_CASE("subtree walk: paths are relative to any root", "[shell][walk]") {
    CHECK(relative_path("/", "/").empty());
    CHECK(relative_path("/a/b", "/") == "a/b");
    CHECK(relative_path("/a", "/a").empty());
    CHECK(relative_path("/a/b", "/a") == "b");
}

TEST_CASE(
    "difference list: sides come one after the other and each from the root down", "[shell][walk]"
) {
    difference_list found;
    found.add({'!', "/", "data"});
    found.add({'<', "/a", {}});
    found.add({'<', "/a/b", {}});
    found.add({'!', "/b", "data: \"x y\" and null"});
    found.add({'!', "/b", "mode"});
    found.add({'>', "/b/c", {}});
    found.add({'<', "/c", {}});
    CHECK(found.count() == 7);
    std::string shown;
    REQUIRE(found.for_each([&](const answer::difference& each) {
        shown += fmt::format("{}{} {}\n", each.side, each.path, each.what);
    }));
    CHECK(shown == "</a \n</c \n</a/b \n>/b/c \n!/ data\n!/b data: \"x y\" and null\n!/b mode\n");
}
