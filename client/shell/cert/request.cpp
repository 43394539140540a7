#include "client/shell/cert/request.hpp"

#include "common/authority/certificate.hpp"

#include <conclave/nearest_word.hpp>
#include <conclave/path.hpp>
#include <conclave/tenant.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

namespace conclave::shell::cert {

namespace {

/// In the order of `verb`.
constexpr std::array<std::string_view, 4> verb_names{"issue", "renew", "revoke", "list"};

outcome<verb> parse_verb(const arguments& given) {
    const auto* const found = std::ranges::find(verb_names, given.word(0));
    if (found == verb_names.end()) {
        const std::string hint = text::suggestion(given.word(0), verb_names);
        return misused(fmt::format(
            "there is no action {}{}",
            text::printable(given.word(0)),
            hint.empty() ? "; use issue, renew, revoke or list" : hint
        ));
    }
    const auto what = static_cast<verb>(found - verb_names.begin());
    if ((what == verb::list) != (given.count() == 1)) {
        return misused(fmt::format("cert {} takes {} name", *found, what == verb::list ? "no" : "a")
        );
    }
    for (const std::string_view option : {"-znodes", "-keys", "-days"}) {
        if (given.has(option) && what != verb::issue &&
            (what != verb::renew || option != "-days")) {
            return misused(fmt::format("cert {} has no option -{}", *found, option));
        }
    }
    return what;
}

/// A list in one word would grant something else than the operator means.
outcome<std::vector<std::string>> parse_rights(const arguments& given, std::string_view option) {
    std::vector<std::string> all = given.values(option);
    for (std::string& each : all) {
        if (each.empty() || text::trim(each) != each || each.find(',') != std::string::npos) {
            return misused(fmt::format(
                "-{} \"{}\" is empty, or has a comma or an outer space; repeat the option for "
                "each value",
                option,
                text::printable(each)
            ));
        }
        if (option != "-znodes") {
            continue;
        }
        if (each.size() > 1 && each.ends_with('/') && !each.ends_with("//")) {
            each.pop_back();
        }
        if (!path::is_valid(each) || path::is_at_or_below(each, "/zookeeper")) {
            return misused(fmt::format(
                "--znodes \"{}\": expected a path such as /billing, outside of /zookeeper",
                text::printable(each)
            ));
        }
    }
    return all;
}

} // namespace

outcome<request> parse_request(const arguments& given) {
    const auto what = parse_verb(given);
    if (!what) {
        return unexpected{what.error()};
    }
    const auto znodes = parse_rights(given, "-znodes");
    const auto prefixes = parse_rights(given, "-keys");
    if (!znodes || !prefixes) {
        return unexpected{znodes ? prefixes.error() : znodes.error()};
    }
    const auto days = given.number("-days", 1, 7300, "--days needs a number from 1 to 7300");
    if (!days) {
        return unexpected{days.error()};
    }
    const std::string tenant = given.value("-tenant").value_or("");
    if (const auto objection = tenant.empty() ? std::nullopt : objection_to_tenant_name(tenant)) {
        return misused("--tenant: " + *objection);
    }
    if (!tenant.empty() && (!znodes->empty() || !prefixes->empty())) {
        return misused(
            "the certificate of a tenant reaches the whole tenant, so omit --znodes and --keys; "
            "within a tenant, ACLs and etcd's users restrict an application"
        );
    }
    const std::string target = *what == verb::list ? "" : given.word(1);
    const bool is_file = target.find('/') != std::string::npos || target.ends_with(".crt") ||
                         target.ends_with(".pem");
    return request{
        *what,
        target,
        is_file,
        *znodes,
        *prefixes,
        static_cast<int>(days->value_or(authority::usual_validity_days)),
        tenant};
}

bool is_application_name(std::string_view name) {
    constexpr std::size_t size_max = 64;
    const auto is_letter_or_digit = [](unsigned char each) {
        return each < 0x80 && std::isalnum(each) != 0;
    };
    return !name.empty() && name.size() <= size_max &&
           is_letter_or_digit(static_cast<unsigned char>(name.front())) &&
           std::ranges::all_of(name, [&](unsigned char each) {
               return is_letter_or_digit(each) || each == '.' || each == '-' || each == '_';
           });
}

} // namespace conclave::shell::cert
