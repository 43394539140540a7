#include "server/ports/etcd/grpc.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::etcd;
using namespace std::chrono_literals;

namespace {

using result = message_reader::result;

/// "abc" as gRPC frames it.
const bytes framed_abc = {'\0', '\0', '\0', '\0', '\3', 'a', 'b', 'c'};

} // namespace

TEST_CASE("gRPC: each path of etcd's API is found", "[grpc]") {
    CHECK(find_method("/etcdserverpb.KV/Put") == kv::method::put);
    CHECK(find_method("/etcdserverpb.Watch/Watch") == kv::method::watch);
    CHECK_FALSE(find_method("/etcdserverpb.KV/"));
    CHECK_FALSE(find_method(""));
}

TEST_CASE("gRPC: an unknown path gets the text of etcd", "[grpc]") {
    const auto text = [](bytes_view path) {
        return status_of_unknown(path).text;
    };
    CHECK(text("/etcdserverpb.KV/Nope") == "unknown method Nope for service etcdserverpb.KV");
    CHECK(text("/foo/bar") == "unknown service foo");
    CHECK(text("/foo") == "malformed method name: \"/foo\"");
    CHECK(text("") == "malformed method name: \"\"");
}

TEST_CASE("gRPC: a timeout is a number and a unit", "[grpc]") {
    CHECK(parse_timeout("5S") == 5s);
    CHECK(parse_timeout("4999123u") == 4999123us);
    CHECK(parse_timeout("2H") == 2h);
    CHECK(parse_timeout("99999999H") > 24h * 365);
    for (const char* const malformed : {"", "5", "S", "5x", "-5S", "123456789S", "5 S"}) {
        CAPTURE(malformed);
        CHECK_FALSE(parse_timeout(malformed));
    }
}

TEST_CASE("gRPC: an error text is escaped outside of printable ASCII", "[grpc]") {
    CHECK(grpc_message_of("etcdserver: no leader") == "etcdserver: no leader");
    CHECK(grpc_message_of("100%\n\xc3\xa4") == "100%25%0A%C3%A4");
}

TEST_CASE("gRPC reader: a message is found however its bytes are cut", "[grpc]") {
    for (std::size_t cut = 0; cut <= framed_abc.size(); ++cut) {
        CAPTURE(cut);
        message_reader reader;
        bytes_view first = bytes_view{framed_abc}.substr(0, cut);
        bytes_view second = bytes_view{framed_abc}.substr(cut);
        result last = reader.read(first, 100);
        if (last == result::need_more) {
            last = reader.read(second, 100);
        }
        CHECK(last == result::whole);
        CHECK(reader.take() == "abc");
        CHECK(reader.is_at_start());
    }
}

TEST_CASE("gRPC reader: what follows a message is left", "[grpc]") {
    message_reader reader;
    const bytes two = framed_abc + framed_abc;
    bytes_view rest = two;
    REQUIRE(reader.read(rest, 100) == result::whole);
    CHECK(rest == framed_abc);
}

TEST_CASE("gRPC reader: a message of the largest size is taken and a larger one is not", "[grpc]") {
    message_reader reader;
    bytes_view fits = framed_abc;
    CHECK(reader.read(fits, 3) == result::whole);
    message_reader other;
    bytes_view too_large = framed_abc;
    CHECK(other.read(too_large, 2) == result::too_large);
    CHECK(other.announced_size() == 3);
}

TEST_CASE("gRPC reader: a flag other than 0 is refused", "[grpc]") {
    const auto read = [](char flag) {
        message_reader reader;
        const bytes prefix{flag, '\0', '\0', '\0', '\0'};
        bytes_view in = prefix;
        return reader.read(in, 100);
    };
    CHECK(read(1) == result::compressed);
    CHECK(read(2) == result::unknown_flag);
}

TEST_CASE(
    "gRPC queue: the pieces of a message have one prefix and are freed one by one", "[grpc]"
) {
    message_queue queue;
    queue.push("a", nullptr, {"b", "", "c", ""});
    const std::size_t whole_memory_size = queue.memory_size();
    bytes out;
    CHECK(queue.move(message_prefix_size + 2, out) == 0);
    CHECK(queue.memory_size() == whole_memory_size / 3);
    CHECK(queue.move(1, out) == 3);
    CHECK(out == framed_abc);
    CHECK(queue.size() == 0);
    CHECK(queue.memory_size() == 0);
}

TEST_CASE("gRPC queue: messages leave in parts of any size", "[grpc]") {
    const auto shared = std::make_shared<const bytes>("c");
    for (std::size_t part = 1; part <= 20; ++part) {
        CAPTURE(part);
        message_queue queue;
        queue.push("ab", shared);
        queue.push("", nullptr);
        queue.push("abc", nullptr);
        bytes out;
        std::size_t completed = 0;
        while (queue.size() > 0) {
            completed += queue.move(std::min(part, queue.size()), out);
        }
        CHECK(out == bytes{framed_abc}.append(5, '\0').append(framed_abc));
        CHECK(completed == 6);
    }
}
