#include "client/shell/text_input.hpp"

#include <catch2/catch.hpp>

#include <sstream>

using namespace conclave::shell;

TEST_CASE("text input: the line is right however much was read before", "[shell][text-input]") {
    std::string text;
    for (int line = 0; line < 100000; ++line) {
        text += "\xc3\xa4\xe2\x82\xac x\n";
    }
    std::istringstream file{text + "\xc3\xa4!"};
    text_input in{file};
    std::istream read{&in};
    for (char each = ' '; each != '!';) {
        REQUIRE(read.get(each));
    }
    CHECK(in.line() == 100001);
}
