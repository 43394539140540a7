#include <conclave/digest_md5.hpp>

#include <catch2/catch.hpp>

namespace conclave::sasl {
namespace {

const password_table known_users{{"bob", "bobpw"}, {"günter", "süß"}, {"a\"b\\,", "пароль"}};

const bytes response_of_bob =
    R"(charset=utf-8,username="bob",realm="zk-sasl-md5",nonce="abc",nc=00000001,cnonce="def",)"
    R"(digest-uri="zookeeper/zk-sasl-md5",response=6369fb730334b2ec74fbf4de66f59210,qop=auth)";

outcome second_step(exchange&& side, bytes_view token) {
    REQUIRE(side.next(""));
    return side.next(token);
}

outcome verdict_on(bytes_view response, const password_table& users = known_users) {
    return second_step(digest_md5_server{users, "abc"}, response);
}

bytes response_of(const bytes& user, const bytes& password) {
    const bytes challenge = *digest_md5_server{known_users, "abc"}.next("")->token;
    return *second_step(digest_md5_client{user, password, "def"}, challenge)->token;
}

bytes edited(bytes token, bytes_view from, bytes_view to) {
    return token.replace(token.find(from), from.size(), to);
}

TEST_CASE("digest_md5: the client reproduces the example of RFC 2831", "[sasl]") {
    digest_md5_client client{"chris", "secret", "OA6MHXh6VqTrRk", {"imap", "elwood.innosoft.com"}};
    CHECK(client.next("")->token == "");
    const outcome answer = client.next(R"(realm="elwood.innosoft.com",nonce="OA6MG9tEQGm2hh",)"
                                       R"(qop="auth",algorithm=md5-sess,charset=utf-8)");
    CHECK_THAT(*answer->token, Catch::Contains("response=d388dad90d4bbd760a152321f2143af7"));
    SECTION("and accepts the proof of the server") {
        CHECK(client.next("rspauth=ea40f60335c427b5527b84dbabcdfffd")->is_complete);
    }
    SECTION("and rejects any other") {
        CHECK_FALSE(client.next(GENERATE("rspauth=ea40f60335c427b5527b84dbabcdfffe", "", "\"")));
    }
}

TEST_CASE("digest_md5: the client rejects a challenge that it cannot answer", "[sasl]") {
    const bytes challenge =
        GENERATE("", "nonce=a", "algorithm=md5-sess", "nonce=a,algorithm=md5-sess,qop=auth-conf");
    CHECK_FALSE(second_step(digest_md5_client{"bob", "bobpw", "def"}, challenge));
}

TEST_CASE("digest_md5: any first token gets the challenge of ZooKeeper", "[sasl]") {
    CHECK(
        digest_md5_server{known_users, "abc"}.next("hello")->token ==
        R"(realm="zk-sasl-md5",nonce="abc",charset=utf-8,algorithm=md5-sess)"
    );
}

TEST_CASE("digest_md5: the right password proves the name", "[sasl]") {
    for (const auto& [user, password] : known_users) {
        CHECK(verdict_on(response_of(user, password))->name == user);
    }
    CHECK(verdict_on(response_of_bob)->token == "rspauth=1a41f4d2d4ffbba5521019b40055f727");
}

TEST_CASE("digest_md5: letters of ISO 8859-1 are hashed as one byte each", "[sasl]") {
    const bytes response = response_of("günter", "süß");
    CHECK(verdict_on(response)->token == "rspauth=1a04e13b55ced4206c2a1cc6f8b085c2");
    const bytes in_latin1 = edited(edited(response, "charset=utf-8,", ""), "ü", "\xfc");
    CHECK(verdict_on(in_latin1)->name == "günter");
}

TEST_CASE("digest_md5: a claimed name is part of the proof", "[sasl]") {
    const bytes claiming = response_of_bob + R"(,authzid="bob")";
    CHECK_FALSE(verdict_on(claiming));
    const bytes proved =
        edited(claiming, "6369fb730334b2ec74fbf4de66f59210", "dfa08c0a875c52ddf3624b54004be926");
    CHECK(verdict_on(proved)->token == "rspauth=62361a2cac7563f969197d809b6a1021");
}

TEST_CASE("digest_md5: optional and unknown directives make no difference", "[sasl]") {
    CHECK(verdict_on(edited(response_of_bob, ",qop=auth", "")));
    CHECK(verdict_on(edited(response_of_bob, "charset=utf-8", " Colour = \"red, green\" ,")));
}

TEST_CASE("digest_md5: a response with a wrong directive is rejected", "[sasl]") {
    const std::pair<bytes_view, bytes_view> edits[] = {
        {"realm=\"zk", "realm=\"other"},
        {"realm=\"zk-sasl-md5", "realm=\""},
        {"realm=", "x="},
        {"zookeeper/", "imap/"},
        {"/zk-sasl-md5", "/other"},
        {"/zk-sasl-md5", "/zk-sasl-md5/third"},
        {"00000001", "00000002"},
        {"qop=auth", "qop=auth-int"},
        {"\"abc\"", "\"old\""},
        {"qop=auth", "username=bob"},
        {"username=", "x="},
        {",nonce=", ",x="},
        {"cnonce=", "x="},
        {"response=", "x="},
        {"utf-8", "utf-16"},
        {"qop=auth", "x=\"open\\"},
        {"\"bob\"", "\"bob\"x"}};
    for (const auto& [from, to] : edits) {
        CAPTURE(from, to);
        const outcome verdict = verdict_on(edited(response_of_bob, from, to));
        REQUIRE_FALSE(verdict);
        CHECK_THAT(verdict.error(), Catch::Contains("DIGEST-MD5 response"));
    }
}

TEST_CASE("digest_md5: a response has at most 4096 bytes", "[sasl]") {
    bytes padded = response_of_bob + ",x=";
    padded.resize(digest_md5_token_size_max, 'x');
    CHECK(verdict_on(padded));
    CHECK_FALSE(verdict_on(padded + 'x'));
}

TEST_CASE("digest_md5: an unknown user looks like a wrong password", "[sasl]") {
    const bytes response = response_of("bob", GENERATE("wrong", "", "placeholder"));
    CHECK(verdict_on(response).error() == verdict_on(response, {}).error());
}

} // namespace
} // namespace conclave::sasl
