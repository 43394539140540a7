/// Carries out the startup plan of the program `etcd`, up to the start of the server.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/daemon/startup/facts.hpp"
#include "server/etcd_program/directory/member_record.hpp"
#include "server/etcd_program/given_flags.hpp"

#include <conclave/function_ref.hpp>

namespace conclave::as_etcd {

struct prepared_member {
    member_record record;
    startup::facts found; ///< as the preparation has left them
};

/// Takes over or imports etcd, or finds the place of an empty member. Completes `configured` with
/// the members and the directories, unless the member was removed. Locks the directories until the
/// program ends.
/// @param follows      the command is `etcd follow`
/// @param follow_etcd  copies the running etcd, and returns after the switch
/// @throws std::runtime_error with a sentence for the operator
[[nodiscard]] prepared_member prepare_start(
    const given_flags& flags,
    configuration::settings& configured,
    bool follows,
    function_ref<void()> follow_etcd
);

} // namespace conclave::as_etcd
