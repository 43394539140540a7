/// Builds a fresh copy of the data of one tenant, for a load or for the backup of a tenant.
#pragma once

#include "server/core/applied_state.hpp"
#include "server/core/state_check.hpp"
#include "server/core/zookeeper/tree/tree_filling.hpp"
#include "server/tools/maintenance/checkpoint_builder.hpp"

namespace conclave::maintenance {

/// A checkpoint of its own, with a new hash seed. Its memory is bounded. All functions throw
/// `std::runtime_error` with a sentence for the operator.
class tenant_copy {
public:
    enum class form { of_default, of_further_tenant };

    /// `directory` must not exist.
    tenant_copy(const std::filesystem::path& directory, form wanted);

    /// Takes a row of `archive::tenant_export`.
    void add(rows::table in, bytes_view key, bytes_view value);

    /// Ends the adding, and verifies all rows.
    /// @param of_nodes  the digest that the znodes have in the source; nothing: none were added
    core::state_facts verify(const std::optional<rows::digest>& of_nodes);

    /// Precondition: it was verified.
    [[nodiscard]] core::tenant_state& state() { return state_.value(); }

    [[nodiscard]] rows::write_buffer& rows() { return rows_; }

    [[nodiscard]] checkpoint_builder& checkpoint() { return *checkpoint_; }

    void save_if_large();

private:
    void clear_members();

    std::unique_ptr<checkpoint_builder> checkpoint_;
    rows::write_buffer of_tenant_{checkpoint_->rows(), tenant_id{1}};
    rows::write_buffer& rows_;
    tree::tree_filling nodes_;
    std::optional<core::tenant_state> state_;
};

/// Turns the file that a server has sent for a tenant into the snapshot stream of a cluster whose
/// tenant `default` has that data. `scratch` is a directory that it creates and removes.
[[nodiscard]] result<void, std::string> convert_tenant_stream(
    const std::filesystem::path& file,
    const std::filesystem::path& scratch,
    function_ref<bool(bytes_view)> sink
);

} // namespace conclave::maintenance
