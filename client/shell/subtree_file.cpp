#include "client/shell/subtree_file.hpp"

#include "client/shell/text_input.hpp"

#include <conclave/path.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <utility>

namespace conclave::shell {

namespace {

constexpr std::string_view format_name = subtree_file_writer::format_name;
constexpr int format_version = subtree_file_writer::format_version;

outcome<node_mode> parse_node_mode(const json& node) {
    const auto written = node.find("mode");
    const auto kind = written != node.end() && written->is_string()
                          ? parse_mode(written->get<std::string>())
                          : std::nullopt;
    if (!kind) {
        return failed_because(fmt::format(
            "the mode is {}; expected \"persistent\", \"ephemeral\", \"container\" or \"ttl\"",
            written == node.end() ? "missing" : text::printable(written->dump())
        ));
    }
    node_mode mode{*kind, {}};
    if (*kind == node_mode::kind::ttl) {
        const auto ttl = node.find("ttl_ms");
        if (ttl == node.end() || !ttl->is_number_integer() || ttl->get<std::int64_t>() <= 0 ||
            ttl->get<std::int64_t>() > ttl_max_ms) {
            return failed_because(
                fmt::format("ttl_ms is missing or not between 1 and {}", ttl_max_ms)
            );
        }
        mode.ttl = std::chrono::milliseconds{ttl->get<std::int64_t>()};
    }
    return mode;
}

outcome<filed_node> parse_node(const json& written) {
    if (!written.is_object() || !written.contains("path") || !written["path"].is_string() ||
        !written.contains("data") || !written.contains("acl")) {
        return failed_because("expected an object with the members path, mode, acl and data");
    }
    filed_node node;
    node.path = written["path"].get<std::string>();
    if (node.path.starts_with('/')) {
        return failed_because(fmt::format(
            "the path \"{}\" must be relative to the root of the subtree: \"{}\"",
            node.path,
            node.path.substr(1)
        ));
    }
    if (!node.path.empty() && !path::is_valid('/' + node.path)) {
        return failed_because("the path is invalid");
    }
    const auto mode = parse_node_mode(written);
    if (!mode) {
        return unexpected{mode.error()};
    }
    node.contents.mode = *mode;
    if (const json& counter = member_of(written, "next_sequence"); !counter.is_null()) {
        if (!counter.is_number_unsigned() ||
            !std::in_range<std::uint32_t>(counter.get<std::uint64_t>())) {
            return failed_because("next_sequence is not a number between 0 and 4294967295");
        }
        node.contents.next_sequence = counter.get<std::uint32_t>();
    }
    auto entries = parse_acl_json(written["acl"]);
    if (!entries) {
        return unexpected{entries.error()};
    }
    node.contents.access = *std::move(entries);
    node.contents.is_null = written["data"].is_null();
    if (!node.contents.is_null) {
        auto data = parse_data(written["data"]);
        if (!data) {
            return unexpected{data.error()};
        }
        node.contents.data = *std::move(data);
    }
    return node;
}

} // namespace

outcome<> write_node(subtree_file_writer& to, const filed_node& node) {
    for (const client::acl_entry& entry : node.contents.access) {
        if (!utf8::is_valid(entry.who.id) || !utf8::is_valid(entry.who.scheme)) {
            return failed_because(fmt::format(
                "/{}: the ACL has an entry of the scheme {} that is not valid UTF-8, which the "
                "file cannot contain",
                node.path,
                utf8::replace_invalid(entry.who.scheme)
            ));
        }
    }
    const node_contents& all = node.contents;
    to.add(
        node.path, lifetime_of(all.mode), all.next_sequence, acl_json(all.access), all.data_view()
    );
    return {};
}

namespace {

/// Puts a value together from what a parser finds.
class value_builder {
public:
    void add(json value) { place(std::move(value)); }

    void begin(json empty) { open_.push_back(place(std::move(empty))); }

    void end() { open_.pop_back(); }

    void set_key(std::string& key) { key_ = std::move(key); }

    [[nodiscard]] bool is_complete() const { return open_.empty(); }

    [[nodiscard]] const json& value() const { return value_; }

private:
    json* place(json value) {
        if (open_.empty()) {
            value_ = std::move(value);
            return &value_;
        }
        json& parent = *open_.back();
        json& member = parent.is_array() ? parent.emplace_back() : parent[key_];
        member = std::move(value);
        return &member;
    }

    json value_;
    std::vector<json*> open_; ///< arrays and objects that have not ended, each within the last one
    std::string key_;
};

/// Looks for the nodes in the document, and for what says that it is one of ours.
class subtree_file_parser final : public nlohmann::json_sax<json> {
public:
    subtree_file_parser(text_input& in, std::string_view name, const filed_node_callback& take)
        : in_(in), name_(name), take_(take) {}

    /// To be asked once the document has ended.
    outcome<> outcome_at_end() {
        if (failure_ && in_.damage()) {
            return failed_because(fmt::format("{} {}", name_, to_string(*in_.damage())));
        }
        return failure_ ? check_origin(true) : failure_;
    }

    bool null() override { return scalar(nullptr); }

    bool boolean(bool value) override { return scalar(value); }

    bool number_integer(number_integer_t value) override { return scalar(value); }

    bool number_unsigned(number_unsigned_t value) override { return scalar(value); }

    bool number_float(number_float_t value, const string_t&) override { return scalar(value); }

    bool string(string_t& value) override { return scalar(std::move(value)); }

    bool binary(binary_t&) override { return false; } // not in texts

    bool start_object(std::size_t) override { return begin(json::object()); }

    bool start_array(std::size_t) override { return begin(json::array()); }

    bool end_object() override { return end(); }

    bool end_array() override { return end(); }

    bool key(string_t& name) override {
        if (is_in_node()) {
            node_.set_key(name);
        } else if (depth_ == 1) {
            member_ = std::move(name);
        }
        return true;
    }

    bool parse_error(
        std::size_t /*read_size*/, const std::string& token, const nlohmann::detail::exception& what
    ) override {
        std::string cause = what.what();
        cause.erase(0, cause.find(']') + 2); // the name of the exception
        if (const std::size_t at = cause.rfind("read: '" + token); at != std::string::npos) {
            cause.replace(cause.find('\'', at) + 1, token.size(), text::printable(token));
        }
        if (token.find("<U+0000>") != std::string::npos) { // which nlohmann takes for the end
            cause = "it contains NUL bytes; save it as UTF-8";
        }
        failure_ = failed_because(
            in_.damage() ? fmt::format("{} {}", name_, to_string(*in_.damage()))
                         : fmt::format("{} is not valid JSON: {}", name_, cause)
        );
        return false;
    }

private:
    /// The document has depth 1, its list of nodes 2, and what is in a node more.
    static constexpr std::size_t nodes_depth = 2;

    [[nodiscard]] bool is_in_nodes() const { return depth_ >= nodes_depth && is_nodes_; }

    [[nodiscard]] bool is_in_node() const { return depth_ > nodes_depth && is_nodes_; }

    /// Whether this is what `export` writes, as far as is known; what is missing at the end is
    /// wrong.
    [[nodiscard]] outcome<> check_origin(bool has_ended) const {
        const auto is_wrong = [has_ended](const json& member, const json& expected) {
            return member != expected && (has_ended || !member.is_null());
        };
        if (is_wrong(format_, format_name) || (has_ended && !has_nodes_)) {
            return failed_because(
                fmt::format("{} was not written by export, or its beginning is missing", name_)
            );
        }
        if (is_wrong(version_, format_version) && !version_.is_number()) {
            return failed_because(fmt::format(
                "{}: the version is missing or not a number: write \"version\": {}, without quotes "
                "around the number",
                name_,
                format_version
            ));
        }
        if (is_wrong(version_, format_version)) {
            return failed_because(fmt::format(
                "{} was written by another version of export: import it with that version", name_
            ));
        }
        return {};
    }

    bool scalar(json value) {
        if (is_in_nodes()) {
            node_.add(std::move(value));
            return is_in_node() || take_node();
        }
        if (depth_ == 1 && member_ == "format") {
            format_ = std::move(value);
        } else if (depth_ == 1 && member_ == "version") {
            version_ = std::move(value);
        }
        return true;
    }

    bool begin(json empty) {
        if (is_in_nodes()) {
            node_.begin(std::move(empty));
        } else if (depth_ == 1 && member_ == "nodes" && empty.is_array()) {
            is_nodes_ = true;
            has_nodes_ = true;
            failure_ = check_origin(false);
        }
        ++depth_;
        return failure_.has_value();
    }

    bool end() {
        --depth_;
        if (!is_in_nodes()) {
            is_nodes_ = false;
            return true;
        }
        node_.end();
        return is_in_node() || take_node();
    }

    bool take_node() {
        ++node_count_;
        auto node = parse_node(node_.value());
        failure_ = node ? take_(*std::move(node)) : check_origin(true);
        if (!node && failure_) {
            failure_ = failed_because(fmt::format(
                "{}, line {}: node {} of the file: {}",
                name_,
                in_.line(),
                node_count_,
                node.error().text
            ));
        }
        return failure_.has_value();
    }

    text_input& in_;
    std::string_view name_;
    const filed_node_callback& take_;
    std::size_t depth_ = 0;
    std::string member_; ///< of the document, that was named last
    bool is_nodes_ = false;
    value_builder node_;
    std::size_t node_count_ = 0;
    bool has_nodes_ = false;
    json format_;
    json version_;
    outcome<> failure_;
};

} // namespace

outcome<>
read_subtree_file(std::istream& from, std::string_view name, const filed_node_callback& take) {
    text_input in{from};
    std::istream text{&in};
    subtree_file_parser parser{in, name, take};
    static_cast<void>(json::sax_parse(text, &parser)); // the parser says more of what went wrong
    return parser.outcome_at_end();
}

} // namespace conclave::shell
