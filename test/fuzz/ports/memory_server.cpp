#include "test/fuzz/ports/memory_server.hpp"

#include <conclave/assert.hpp>

namespace conclave::fuzz {

namespace {

core::settings with_all_features() {
    core::settings made;
    made.is_audited = true;
    made.preparation.extended_types = true;
    return made;
}

} // namespace

net::network_settings on_free_port() {
    net::network_settings made;
    made.listeners = {{"127.0.0.1", 0}};
    made.io_threads = 0;
    made.uses_io_uring = false; // a ring for each input would take most of the time
    return made;
}

memory_server::memory_server()
    : server_(with_all_features(), tables_)
    , view_(server_, {})
    , words_(view_, [](bytes_view /*word*/) { return true; })
    , core_(
          on_free_port(),
          server_,
          *this,
          *this,
          {&admin::word_argument_size,
           [this](bytes_view tenant, bytes_view word, bytes_view argument, replica::instant now) {
               return words_.answer(word, argument, now, tenant);
           }}
      ) {
    core_.set_audit([](const std::vector<replica::audit_event>& /*events*/) {});
    view_.calls().set_audit([](const std::vector<replica::audit_event>& /*events*/) {});
    // From then on, the caller turns the loop.
    core_.call_when_started([this] { core_.context().stop(); });
    core_.run();
    core_.context().restart();
    run();
    CONCLAVE_ASSERT(server_.is_serving());
}

bool memory_server::run() {
    return core_.context().poll() != 0;
}

bool memory_server::wait_and_run() {
    const bool has_run = core_.context().run_one_for(std::chrono::milliseconds{1}) != 0;
    return run() || has_run;
}

void memory_server::append(zab::operation_id operation, std::vector<zab::log_record> /*records*/) {
    core_.post_input([operation](core::server& to, replica::instant now) {
        to.on_persisted(operation, now);
    });
}

void memory_server::write(std::shared_ptr<const rows::change_set> changes) {
    tables_.commit(*changes);
    core_.post_input([](core::server& to, replica::instant now) { to.on_checkpoint(true, now); });
}

} // namespace conclave::fuzz
