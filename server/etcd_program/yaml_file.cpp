#include "server/etcd_program/yaml_file.hpp"

#include "server/configuration/data_directory.hpp"
#include "server/etcd_program/start_failure.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <memory>
#include <yaml.h>

namespace conclave::as_etcd {

namespace {

constexpr std::size_t yaml_size_max = std::size_t{1} << 20U;

/// The time of libyaml's scanner grows with the square of the depth.
constexpr std::ptrdiff_t bracket_count_max = 2'000;

std::string_view scalar_of(const yaml_node_t& node) {
    return {reinterpret_cast<const char*>(node.data.scalar.value), node.data.scalar.length};
}

/// The names of the keys in `client-transport-security` and `peer-transport-security` as flags.
std::string flag_of_tls_key(bool is_for_peers, std::string_view key) {
    if (key == "allowed-cn" || key == "allowed-hostname") {
        return fmt::format("{}-cert-{}", is_for_peers ? "peer" : "client", key);
    }
    if (key == "crl-file") {
        return is_for_peers ? "peer-crl-file" : "client-crl-file";
    }
    return fmt::format("{}{}", is_for_peers ? "peer-" : "", key);
}

/// YAML also has 10_000, and Helm writes large numbers as 8.589934592e+09. Other texts stay.
std::string as_whole_number(std::string written) {
    constexpr double exact_max = 9e15;
    std::erase(written, '_');
    if (parse_number(written)) {
        return written;
    }
    double number = 0;
    const char* const end = written.data() + written.size();
    const auto read = std::from_chars(written.data(), end, number);
    const bool is_whole = read.ec == std::errc{} && read.ptr == end &&
                          std::abs(number) < exact_max && std::trunc(number) == number;
    return is_whole ? std::to_string(static_cast<std::int64_t>(number)) : written;
}

class yaml_reader {
public:
    explicit yaml_reader(std::string path) : path_(std::move(path)) { found_.is_from_file = true; }

    ~yaml_reader() { yaml_document_delete(&document_); }

    yaml_reader(const yaml_reader&) = delete;
    yaml_reader& operator=(const yaml_reader&) = delete;

    given_flags read(const bytes& content) {
        load(content);
        if (const yaml_node_t* const root = yaml_document_get_root_node(&document_)) {
            for_each_pair(*root, [this](std::string_view key, const yaml_node_t& value) {
                read_entry(key, value);
            });
        }
        return std::move(found_);
    }

private:
    void load(const bytes& content) {
        yaml_parser_t parser{};
        if (yaml_parser_initialize(&parser) != 1) {
            throw std::bad_alloc{};
        }
        const std::unique_ptr<yaml_parser_t, decltype(&yaml_parser_delete)> deleter{
            &parser, yaml_parser_delete};
        yaml_parser_set_input_string(
            &parser, reinterpret_cast<const unsigned char*>(content.data()), content.size()
        );
        if (yaml_parser_load(&parser, &document_) != 1) {
            refuse_start(
                "{}:{}: it is not valid YAML: {}",
                path_,
                parser.problem_mark.line + 1,
                parser.problem != nullptr ? parser.problem : "out of memory"
            );
        }
    }

    [[nodiscard]] std::string place_of(const yaml_node_t& node) const {
        return fmt::format("{}:{}", path_, node.start_mark.line + 1);
    }

    [[nodiscard]] const yaml_node_t& node_at(int index) {
        return *yaml_document_get_node(&document_, index);
    }

    static bool is_null(const yaml_node_t& node) {
        if (node.type != YAML_SCALAR_NODE || node.data.scalar.style != YAML_PLAIN_SCALAR_STYLE) {
            return false;
        }
        return scalar_of(node).empty() || scalar_of(node) == "~" ||
               text::lower_case(scalar_of(node)) == "null";
    }

    template <class Visit>
    void for_each_pair(const yaml_node_t& mapping, Visit visit) {
        if (is_null(mapping)) {
            return;
        }
        if (mapping.type != YAML_MAPPING_NODE) {
            refuse_start("{}: expected lines such as \"name: value\"", place_of(mapping));
        }
        for (const yaml_node_pair_t& each :
             std::span{mapping.data.mapping.pairs.start, mapping.data.mapping.pairs.top}) {
            const yaml_node_t& key = node_at(each.key);
            // Passing over a merge could drop a protection.
            if (key.type != YAML_SCALAR_NODE || scalar_of(key) == "<<") {
                refuse_start(
                    "{}: this kind of key is not supported; write the keys out", place_of(key)
                );
            }
            if (!is_null(node_at(each.value))) {
                visit(text::lower_case(scalar_of(key)), node_at(each.value));
            }
        }
    }

    void read_entry(std::string_view key, const yaml_node_t& value) {
        const bool is_for_peers = key == "peer-transport-security";
        if (is_for_peers || key == "client-transport-security") {
            return for_each_pair(value, [&](std::string_view inner, const yaml_node_t& nested) {
                set(flag_of_tls_key(is_for_peers, inner), fmt::format("{}.{}", key, inner), nested);
            });
        }
        if (key == "discovery-config") {
            return for_each_pair(value, [this](std::string_view inner, const yaml_node_t& nested) {
                if (inner.ends_with("token") || inner.ends_with("endpoints")) {
                    set(inner.ends_with("token") ? "discovery-token" : "discovery-endpoints",
                        "discovery-config",
                        nested);
                }
            });
        }
        if (key != "socket-options") {
            return set(key, std::string{key}, value);
        }
        if (value.type == YAML_MAPPING_NODE) {
            for_each_pair(value, [&](std::string_view inner, const yaml_node_t& nested) {
                set(fmt::format("socket-{}", inner), fmt::format("{}.{}", key, inner), nested);
            });
        }
    }

    /// A list becomes its items between commas.
    std::string text_of(const yaml_node_t& value, const std::string& origin) {
        if (value.type == YAML_SCALAR_NODE) {
            return std::string{scalar_of(value)};
        }
        std::string joined;
        const bool is_list = value.type == YAML_SEQUENCE_NODE;
        const auto& items = value.data.sequence.items;
        for (const yaml_node_item_t each :
             is_list ? std::span{items.start, items.top} : std::span<yaml_node_item_t>{}) {
            if (node_at(each).type != YAML_SCALAR_NODE || joined.size() > yaml_size_max) {
                refuse_start("{}: expected a list of values", origin);
            }
            joined.append(joined.empty() ? "" : ",").append(scalar_of(node_at(each)));
        }
        if (!is_list) {
            refuse_start("{}: expected a value, not further keys", origin);
        }
        return joined;
    }

    /// As items between commas, the list must allow no more names than it has.
    void
    check_allowed_names(const yaml_node_t& list, std::ptrdiff_t count, const std::string& origin) {
        const std::ptrdiff_t listed_count =
            list.data.sequence.items.top - list.data.sequence.items.start;
        if (count > listed_count) {
            refuse_start(
                "{}: a name with a comma is not supported; use allowed-hostname, with one host in "
                "each item",
                origin
            );
        }
        if (count == 0 && listed_count != 0) {
            refuse_start("{} has only empty names; list the allowed ones, or remove it", origin);
        }
    }

    void set(std::string_view name, const std::string& key, const yaml_node_t& value) {
        const std::string origin = fmt::format("{} in {}", text::printable(key), place_of(value));
        const flag_rule* const rule = find_flag(name);
        if (rule == nullptr || rule->name == "version" || rule->name == "help") {
            return found_.warn(fmt::format("unknown key {}", origin));
        }
        const bool is_ignored =
            rule->effect == flag_effect::none || rule->effect == flag_effect::warned;
        if (is_ignored && value.type != YAML_SCALAR_NODE) {
            return;
        }
        std::string written = text_of(value, origin);
        if (name.find("-cert-allowed-") != std::string_view::npos &&
            value.type == YAML_SEQUENCE_NODE) {
            check_allowed_names(value, std::ssize(parse_list(written)), origin);
        }
        if (rule->kind == value_kind::number || rule->kind == value_kind::duration) {
            written = as_whole_number(std::move(written));
        }
        const std::string word = text::lower_case(written);
        if (rule->kind == value_kind::duration && parse_number(written)) {
            written = fmt::format("{}ns", *parse_number(written));
        } else if (rule->kind == value_kind::toggle && (word == "yes" || word == "on" || word == "y")) {
            written = "true"; // YAML 1.1
        } else if (rule->kind == value_kind::toggle && (word == "no" || word == "off" || word == "n")) {
            written = "false";
        } else if (rule->name == "proxy" && word == "false") {
            written = "off";
        }
        found_.set(*rule, written, origin, exit_refused);
    }

    const std::string path_;
    yaml_document_t document_{};
    given_flags found_;
};

} // namespace

given_flags read_yaml_file(const std::string& path) {
    const auto content = configuration::read_file(path, yaml_size_max + 1);
    if (!content) {
        refuse_start("the configuration file {} {}", path, content.error());
    }
    const auto is_bracket = [](char each) {
        return each == '[' || each == '{';
    };
    if (content->size() > yaml_size_max ||
        std::ranges::count_if(*content, is_bracket) > bracket_count_max) {
        refuse_start("{} is too large for a configuration file; check --config-file", path);
    }
    return yaml_reader{path}.read(*content);
}

} // namespace conclave::as_etcd
