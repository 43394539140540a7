/// Writes conf/conclave.cfg from the rows of the keys. Its lines before the first topic are kept.
#include "server/configuration/key_topics.hpp"
#include "test/support/source_tree.hpp"

#include <catch2/catch.hpp>

#include <fstream>
#include <iterator>

namespace conclave::configuration {
namespace {

constexpr std::size_t sample_width = 120;

std::string as_comment(std::string_view paragraphs) {
    std::string lines;
    for (std::string_view rest : split(paragraphs, '\n')) {
        do {
            const std::size_t room = sample_width - 2;
            const std::size_t size = rest.size() <= room ? rest.size() : rest.rfind(' ', room);
            lines += fmt::format("#{}{}\n", rest.empty() ? "" : " ", rest.substr(0, size));
            rest.remove_prefix(std::min(size + 1, rest.size()));
        } while (!rest.empty());
    }
    return lines;
}

std::string text_of(const key_topic& topic) {
    std::string written =
        fmt::format("\n{:-<{}}\n", fmt::format("# --- {} ", topic.title), sample_width);
    written += topic.introduction.empty() ? "" : '\n' + as_comment(topic.introduction);
    for (const key_row& row : topic.keys) {
        if (!row.name.ends_with(".*")) {
            written += row.text.empty() ? "" : '\n' + as_comment(row.text);
            const std::string value = row.sample.empty() ? row.show() : std::string{row.sample};
            written += fmt::format("{}{}={}\n", row.is_set_in_sample ? "" : "#", row.name, value);
        }
    }
    return written;
}

std::string present_sample() {
    std::ifstream file{test::source_file("conf/conclave.cfg")};
    return {std::istreambuf_iterator<char>{file}, {}};
}

std::string right_sample() {
    std::string written = present_sample();
    written.erase(written.find("\n# --- "));
    draft empty{"sample"};
    for (const auto topic : key_topics) {
        written += text_of(topic(empty));
    }
    return written;
}

TEST_CASE("sample: conclave.cfg follows from the rows of the keys", "[sample]") {
    INFO("to write it again: build/dev/bin/unit-configuration '[write-sample]'");
    CHECK(present_sample() == right_sample());
}

TEST_CASE("sample: conclave.cfg is written on request", "[.][write-sample]") {
    const std::string written = right_sample();
    std::ofstream{test::source_file("conf/conclave.cfg")} << written;
    CHECK(present_sample() == written);
}

} // namespace
} // namespace conclave::configuration
