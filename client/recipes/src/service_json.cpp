/// The JSON documents of Curator's x-discovery.
#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

#include "conclave/recipes/service_discovery.hpp"

namespace conclave::recipes {

namespace {

/// Not `ordered_json`, which searches all members of an object for each one that it adds.
using json = nlohmann::json;

/// A text of the document, empty where there is none.
std::string text_of(const json& document, const char* field) {
    const auto found = document.find(field);
    return found != document.end() && found->is_string() ? found->get<std::string>()
                                                         : std::string{};
}

std::optional<std::uint16_t> port_of(const json& document, const char* field) {
    constexpr std::int64_t port_max = 65535;
    const auto found = document.find(field);
    if (found == document.end() || !found->is_number_integer()) {
        return std::nullopt;
    }
    const auto number = found->get<std::int64_t>();
    if (number < 0 || number > port_max) {
        return std::nullopt;
    }
    return static_cast<std::uint16_t>(number);
}

json port_json(const std::optional<std::uint16_t>& port) {
    return port ? json(*port) : json(nullptr);
}

std::string dump(const json& value) {
    constexpr int compact = -1;
    return value.dump(compact, ' ', false, json::error_handler_t::replace);
}

/// Copies JSON without white space and with its members in their order, in linear time. Any client
/// can write a document, so values that are nested too deeply are left out: programs that read the
/// payload then need bounded stack.
class compact_copy final : public nlohmann::json_sax<json> {
public:
    [[nodiscard]] const std::string& text() const { return text_; }

    /// The member "payload" of the outermost object; empty if there is none.
    [[nodiscard]] std::string payload() const { return text_.substr(payload_at_, payload_size_); }

    bool null() override { return add(nullptr); }

    bool boolean(bool value) override { return add(value); }

    bool number_integer(number_integer_t value) override { return add(value); }

    bool number_unsigned(number_unsigned_t value) override { return add(value); }

    bool number_float(number_float_t value, const string_t& /*text*/) override {
        return add(value);
    }

    bool string(string_t& value) override { return add(std::move(value)); }

    bool binary(binary_t& /*value*/) override { return false; } // not in texts

    bool start_object(std::size_t /*count*/) override { return open("{"); }

    bool start_array(std::size_t /*count*/) override { return open("["); }

    bool end_object() override { return close("}"); }

    bool end_array() override { return close("]"); }

    bool key(string_t& name) override {
        begin(dump(name) + ':');
        if (depth_ == 1) {
            is_in_payload_ = name == "payload";
            payload_at_ = is_in_payload_ ? text_.size() : payload_at_;
        }
        return true;
    }

    bool parse_error(
        std::size_t /*byte*/, const std::string& /*token*/, const json::exception& /*what*/
    ) override {
        return false;
    }

private:
    static constexpr std::size_t depth_max = 32;

    /// Appends the beginning of a value or of a member.
    void begin(std::string_view part) {
        if (depth_ <= depth_max) {
            text_ += std::exchange(needs_comma_, false) ? "," : "";
            text_ += part;
        }
    }

    /// Appends the end of a value.
    bool end(std::string_view part) {
        if (depth_ <= depth_max) {
            text_ += part;
            needs_comma_ = true;
        }
        if (depth_ == 1 && is_in_payload_) {
            payload_size_ = text_.size() - payload_at_;
        }
        return true;
    }

    bool add(const json& scalar) {
        begin(dump(scalar));
        return end("");
    }

    bool open(std::string_view bracket) {
        begin(bracket);
        ++depth_;
        return true;
    }

    bool close(std::string_view bracket) {
        --depth_;
        return end(bracket);
    }

    std::string text_;
    std::size_t depth_ = 0; ///< arrays and objects that are open
    bool needs_comma_ = false;
    bool is_in_payload_ = false;
    std::size_t payload_at_ = 0;
    std::size_t payload_size_ = 0;
};

/// What a program has written as its payload; a text where it is no JSON.
std::string payload_of(const std::string& given) {
    if (given.empty()) {
        return dump(nullptr);
    }
    compact_copy copy;
    return json::sax_parse(given, &copy) ? copy.text() : dump(given);
}

} // namespace

std::string to_json(const service_instance& instance) {
    using std::chrono::milliseconds;
    const auto since_epoch = instance.registered_at.time_since_epoch();
    std::string document;
    const auto add = [&document](std::string_view name, const std::string& value) {
        document.append(document.empty() ? "{\"" : ",\"").append(name).append("\":").append(value);
    };
    add("name", dump(instance.name));
    add("id", dump(instance.id));
    add("address", dump(instance.address));
    add("port", dump(port_json(instance.port)));
    add("sslPort", dump(port_json(instance.ssl_port)));
    add("payload", payload_of(instance.payload_json));
    add("registrationTimeUTC", dump(std::chrono::duration_cast<milliseconds>(since_epoch).count()));
    add("serviceType", dump("DYNAMIC"));
    add("uriSpec", dump(nullptr));
    add("enabled", dump(instance.is_enabled));
    return document + '}';
}

std::optional<service_instance> parse_service_instance(std::string_view text) {
    compact_copy copy;
    if (!json::sax_parse(text, &copy)) {
        return std::nullopt;
    }
    const json document = json::parse(copy.text(), nullptr, false);
    if (!document.is_object()) {
        return std::nullopt;
    }
    service_instance instance;
    instance.name = text_of(document, "name");
    instance.id = text_of(document, "id");
    if (instance.name.empty() || instance.id.empty()) {
        return std::nullopt;
    }
    instance.address = text_of(document, "address");
    instance.port = port_of(document, "port");
    instance.ssl_port = port_of(document, "sslPort");
    const auto payload = document.find("payload");
    if (payload != document.end() && !payload->is_null()) {
        instance.payload_json = copy.payload();
    }
    const auto registered = document.find("registrationTimeUTC");
    if (registered != document.end() && registered->is_number_integer()) {
        constexpr std::int64_t ms_max = 9'000'000'000'000; // nanoseconds of it fit in 64 bits
        const auto ms = std::clamp(registered->get<std::int64_t>(), -ms_max, ms_max);
        instance.registered_at =
            std::chrono::system_clock::time_point{std::chrono::milliseconds{ms}};
    }
    const auto enabled = document.find("enabled");
    instance.is_enabled =
        enabled == document.end() || !enabled->is_boolean() || enabled->get<bool>();
    return instance;
}

} // namespace conclave::recipes
