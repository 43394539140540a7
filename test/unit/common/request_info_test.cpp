#include <conclave/request_info.hpp>

#include <catch2/catch.hpp>

#include <limits>

using namespace conclave;

TEST_CASE("request info: every opcode finds its own row", "[common][requests]") {
    int known = 0;
    for (std::int32_t number = -1000; number < 1000; ++number) {
        const request_info& found = info_of(static_cast<opcode>(number));
        if (found.name != "other") {
            CHECK(found.type == static_cast<opcode>(number));
            ++known;
        }
    }
    CHECK(known == 33); // all opcodes but `error`, `notification` and those only for a multi
}

TEST_CASE("request info: names are those of ZooKeeper", "[common][requests]") {
    CHECK(info_of(opcode::create_ttl).name == "createTTL");
    CHECK(info_of(opcode::create_ttl).short_name == "CREA");
    CHECK(info_of(opcode::remove).name == "delete");
    CHECK(info_of(opcode::get_all_children_number).short_name == "GETACN");
    CHECK(info_of(opcode::who_am_i).short_name == "HOMI");
    CHECK(info_of(opcode::create_session).short_name == "SESS");
    CHECK(info_of(opcode::auth).name == "auth");
    CHECK(info_of(opcode::auth).short_name == "NA");
}

TEST_CASE("request info: a request reads or writes or neither", "[common][requests]") {
    CHECK(is_read(opcode::get_data));
    CHECK(is_read(opcode::set_watches2));
    CHECK(is_write(opcode::multi));
    CHECK(is_write(opcode::close_session));
    for (const opcode neither : {opcode::sync, opcode::check, opcode::auth, opcode::sasl}) {
        CHECK_FALSE(is_read(neither));
        CHECK_FALSE(is_write(neither));
    }
}

TEST_CASE("request info: an unknown number reads and writes nothing", "[common][requests]") {
    using limits = std::numeric_limits<std::int32_t>;
    for (const std::int32_t number : {limits::min(), -17, -1, 0, 10, 111, 112, limits::max()}) {
        const request_info& found = info_of(static_cast<opcode>(number));
        CHECK(found.name == "other");
        CHECK(found.short_name == "NA");
        CHECK(found.access == request_access::none);
        CHECK(found.path == path_position::none);
    }
}
