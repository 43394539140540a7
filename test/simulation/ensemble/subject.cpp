#include "test/simulation/ensemble/subject.hpp"

#include "test/support/memory_tables.hpp"

namespace conclave::ensemble {

namespace {

constexpr tenant_id id_of_red{1};

const core::server& empty_server() {
    static test::memory_tables no_rows;
    static const core::server empty{{}, no_rows};
    return empty;
}

} // namespace

std::optional<entries::transaction> subject::transaction_in(bytes_view body) const {
    const entries::transaction of_another{{}, entries::failure{}};
    if (!entries::is_of_tenants(body)) {
        return name.empty() ? entries::decode_transaction(body) : of_another;
    }
    const auto action = entries::decode_tenant_action(body);
    if (!action) {
        return std::nullopt;
    }
    const auto* const write = std::get_if<entries::tenant_write>(&*action);
    const bool is_own = !name.empty() && write != nullptr && write->of == id_of_red;
    return is_own ? entries::decode_transaction(write->body) : of_another;
}

bytes subject::message_in(bytes_view frame) const {
    const auto wrapped = replica::decode_message<std::variant<tenants::tenant_message>>(frame);
    if (!wrapped) {
        return name.empty() ? bytes{frame} : bytes{};
    }
    const tenants::tenant_message& message = std::get<0>(*wrapped);
    return !name.empty() && message.of == id_of_red ? message.frame : bytes{};
}

const zookeeper::service& subject::zookeeper(const core::server& of) const {
    const tenants::tenant* const own = of.tenants().find(name);
    return own != nullptr ? own->zookeeper() : (name.empty() ? of : empty_server()).zookeeper();
}

const etcd::service& subject::etcd(const core::server& of) const {
    const tenants::tenant* const own = of.tenants().find(name);
    return own != nullptr ? own->etcd() : (name.empty() ? of : empty_server()).etcd();
}

} // namespace conclave::ensemble
