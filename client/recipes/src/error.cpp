#include "conclave/recipes/error.hpp"

#include <ostream>
#include <string>

namespace conclave::recipes {

namespace {

std::string_view text(error code) {
    switch (code) {
    case error::not_acquired:
        return "not acquired: another program holds it, or the time limit has passed";
    case error::not_owner:
        return "this program is no longer the owner, so nothing was written";
    case error::unexpected_data:
        return "a node contains data that this recipe cannot read";
    case error::closed:
        return "this program has closed the recipe";
    case error::too_large:
        return "the tree exceeds the limits of the cache";
    case error::changes_lost:
        return "some changes were lost, because too many were pending; read the whole cache again";
    case error::other_recipe:
        return "another program uses this path with an incompatible recipe; give all programs the "
               "same recipe, layout and number of leases, or give them different paths";
    }
    return "unknown recipe error";
}

class recipe_error_category final : public std::error_category {
public:
    [[nodiscard]] const char* name() const noexcept override { return "conclave.recipes"; }

    [[nodiscard]] std::string message(int value) const override {
        return std::string{text(static_cast<error>(value))};
    }
};

} // namespace

const std::error_category& error_category() noexcept {
    static const recipe_error_category category;
    return category;
}

std::error_code make_error_code(error code) noexcept {
    return {static_cast<int>(code), error_category()};
}

std::ostream& operator<<(std::ostream& out, error code) {
    return out << text(code);
}

} // namespace conclave::recipes
