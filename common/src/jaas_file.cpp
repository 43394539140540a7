/// The grammar is that of OpenJDK:
///
///     file    = { section }
///     section = text "{" { module } "}" ";"
///     module  = text flag { text "=" text } ";"
///     text    = word | quoted
#include "conclave/jaas_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "conclave/text.hpp"
#include "conclave/text_encoding.hpp"

namespace conclave::jaas {

namespace {

constexpr std::string_view kerberos_class = "com.sun.security.auth.module.Krb5LoginModule";
constexpr std::string_view digest_class = "org.apache.zookeeper.server.auth.DigestLoginModule";
/// Guides for Kafka name this class. ZooKeeper reads the same options from it.
constexpr std::string_view plain_class = "org.apache.kafka.common.security.plain.PlainLoginModule";

bool begins_word(char each) {
    return (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z') || each == '_' ||
           each == '$' || each == '*' || static_cast<unsigned char>(each) >= 0x80;
}

bool continues_word(char each) {
    return begins_word(each) || (each >= '0' && each <= '9') || each == '-' || each == '.';
}

/// Cuts a text into words, quoted texts and signs. It keeps the first problem, and after that the
/// text appears to be at its end.
class scanner {
public:
    explicit scanner(std::string_view text) : rest_(text) {}

    [[nodiscard]] bool is_at_end() {
        skip_space();
        return rest_.empty();
    }

    /// Returns true if neither `sign` nor the end comes next.
    [[nodiscard]] bool has_more_before(char sign) { return !is_at_end() && rest_.front() != sign; }

    void expect(char sign, std::string_view where) {
        const std::uint32_t previous_line = line_;
        if (is_at_end() || take() != sign) {
            line_ = previous_line;
            fail(fmt::format("expected {} {}", sign, where));
        }
    }

    /// Takes a word or a quoted text.
    std::string take_text(std::string_view expected) {
        if (!is_at_end() && rest_.front() == '"') {
            return take_quoted();
        }
        // Java would make these quotes part of a password.
        if (rest_.starts_with("“") || rest_.starts_with("”") || rest_.starts_with("„")) {
            fail("replace the typographic quotes with straight double quotes");
        } else if (rest_.empty() || !begins_word(rest_.front())) {
            fail(fmt::format("expected {}", expected));
        }
        std::string word;
        while (!rest_.empty() && continues_word(rest_.front())) {
            word += take();
        }
        return word;
    }

    std::string take_value() {
        // Java skips an unquoted path as a comment, and then fails in a later line.
        const std::string_view next = text::trim(rest_.substr(0, rest_.find_first_of("\"=\n")));
        if (next.starts_with('/') && !next.starts_with("//") && !next.starts_with("/*")) {
            fail("a path needs double quotes");
        }
        return take_text("a value in double quotes");
    }

    void fail(std::string text) {
        if (!problem_) {
            problem_ = problem{line_, std::move(text)};
        }
        rest_ = {};
    }

    [[nodiscard]] std::uint32_t line() const { return line_; }

    [[nodiscard]] const std::optional<problem>& first_problem() const { return problem_; }

private:
    char take() {
        const char taken = rest_.front();
        rest_.remove_prefix(1);
        if (taken == '\n' || (taken == '\r' && !rest_.starts_with('\n'))) {
            ++line_;
        }
        return taken;
    }

    void skip(std::size_t size) {
        for (; size != 0 && !rest_.empty(); --size) {
            take();
        }
    }

    void skip_space() {
        while (!rest_.empty()) {
            if (rest_.starts_with("/*")) {
                const std::size_t end = rest_.find("*/", 2);
                if (end == std::string_view::npos) {
                    return fail("this comment has no closing */");
                }
                skip(end + 2);
            } else if (rest_.front() == '/') { // in Java, a single slash begins a comment too
                skip(rest_.find_first_of("\r\n"));
            } else if (static_cast<unsigned char>(rest_.front()) <= ' ') {
                take();
            } else {
                return;
            }
        }
    }

    std::string take_quoted() {
        take();
        std::string value;
        while (!rest_.empty() && rest_.front() != '\n' && rest_.front() != '\r') {
            const char each = take();
            if (each == '"') {
                return value;
            }
            value += each == '\\' && !rest_.empty() ? take_escape() : std::string{each};
        }
        fail("a closing double quote is missing in this line");
        return {};
    }

    /// Takes the characters after a backslash, and returns their meaning in UTF-8.
    std::string take_escape() {
        const std::string_view longest = rest_.substr(0, rest_.front() <= '3' ? 3 : 2);
        const std::string_view digits = longest.substr(0, longest.find_first_not_of("01234567"));
        if (const auto code = text::to_number<unsigned>(digits, 8)) {
            skip(digits.size());
            if (*code < 0x80) {
                return {static_cast<char>(*code)};
            }
            return {
                static_cast<char>(0xc0U | (*code >> 6U)),
                static_cast<char>(0x80U | (*code & 0x3fU))};
        }
        constexpr std::string_view letters = "abfnrtv";
        constexpr std::string_view controls = "\a\b\f\n\r\t\v";
        const char letter = take();
        const std::size_t index = letters.find(letter);
        return {index == std::string_view::npos ? letter : controls[index]};
    }

    std::string_view rest_;
    std::uint32_t line_ = 1;
    std::optional<problem> problem_;
};

/// Only the syntax is checked unless the module `is_used`.
login_module read_module(scanner& in, bool is_used) {
    login_module read;
    read.line = in.line();
    read.class_name = in.take_text("the class of a login module, or }");
    constexpr std::string_view flags =
        "required, requisite, sufficient or optional after the class of a login module; only the "
        "last option of a module ends with ;";
    const std::string flag = text::lower_case(in.take_text(flags));
    if (flag != "required" && flag != "requisite" && flag != "sufficient" && flag != "optional") {
        in.fail(fmt::format("expected {}", flags));
    }
    if (is_used && !read.uses_kerberos() && read.class_name != digest_class &&
        read.class_name != plain_class) {
        in.fail(fmt::format(
            "the login module {} is not supported; use {} or {}",
            text::printable(read.class_name),
            kerberos_class,
            digest_class
        ));
    }
    while (in.has_more_before(';')) {
        std::string key = in.take_text("the name of an option, or ; after the last option");
        in.expect('=', "after the name of an option; a name with @ or / needs double quotes");
        std::string value = in.take_value();
        if (is_used && value.find('}', value.find("${")) != std::string::npos) {
            in.fail("Java properties (${...}) are not expanded; write the value itself");
        }
        read.options.insert_or_assign(std::move(key), std::move(value));
    }
    in.expect(';', "after the last option");
    return read;
}

} // namespace

std::string to_string(const problem& found, std::string_view file) {
    return found.line == 0 ? fmt::format("{}: {}", file, found.text)
                           : fmt::format("{}:{}: {}", file, found.line, found.text);
}

std::string login_module::option(std::string_view key) const {
    const auto found = options.find(key);
    return found == options.end() ? std::string{} : found->second;
}

bool login_module::is_on(std::string_view key) const {
    return text::lower_case(option(key)) == "true";
}

bool login_module::uses_kerberos() const {
    return class_name == kerberos_class;
}

result<std::vector<login_module>, problem> read_section(bytes_view content, std::string_view name) {
    if (content.size() > file_size_max) {
        return unexpected{problem{0, "the file is larger than 4 MiB, the limit for a JAAS file"}};
    }
    const auto utf8 = text::to_utf8(content);
    if (!utf8) {
        return unexpected{problem{0, "the file " + text::to_string(utf8.error())}};
    }
    scanner in{*utf8};
    std::set<std::string> sections;
    std::vector<login_module> modules;
    while (!in.is_at_end()) {
        const std::string section = in.take_text("the name of a section; comments begin with //");
        in.expect('{', "after the name of a section");
        if (!sections.insert(section).second) {
            in.fail(fmt::format("there are two sections {}; remove one", text::printable(section)));
        }
        while (in.has_more_before('}')) {
            login_module read = read_module(in, section == name);
            if (section == name) {
                modules.push_back(std::move(read));
            }
        }
        in.expect('}', "at the end of the section");
        in.expect(';', "after }");
    }
    if (in.first_problem()) {
        return unexpected{*in.first_problem()};
    }
    return modules;
}

std::string path_of(std::string_view location) {
    for (const std::string_view prefix : {"=", "file://", "file:", "FILE:"}) {
        location.remove_prefix(location.starts_with(prefix) ? prefix.size() : 0);
    }
    return std::string{location};
}

} // namespace conclave::jaas
