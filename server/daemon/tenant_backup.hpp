/// Encodes one tenant of a checkpoint for `conclaved backup --tenant`.
#pragma once

#include "server/disk/archive/tenant_export.hpp"
#include "server/disk/store/checkpoints/checkpoint_store.hpp"

#include <memory>

namespace conclave {

/// One thread at a time, any thread.
class tenant_backup {
public:
    /// Reads nothing yet.
    tenant_backup(std::unique_ptr<store::checkpoint_view> of, bytes name);
    ~tenant_backup();

    /// Appends the next part. @return false at the end
    [[nodiscard]] result<bool, store::store_error> next(bytes& out);

private:
    struct reading;

    void begin(bytes& out);

    std::unique_ptr<store::checkpoint_view> view_;
    bytes name_;
    std::unique_ptr<reading> reading_; ///< once it has begun
    bool is_complete_ = false;
};

} // namespace conclave
