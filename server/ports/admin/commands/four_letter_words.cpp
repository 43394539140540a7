#include "server/ports/admin/commands/four_letter_words.hpp"

#include "server/ports/admin/facts/server_text.hpp"
#include "server/ports/admin/facts/values.hpp"
#include "server/ports/admin/metrics/metrics.hpp"
#include "server/ports/admin/metrics/process_info.hpp"

#include <conclave/four_letter_words.hpp>
#include <conclave/jute.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

namespace conclave::admin {

namespace {

using namespace std::string_view_literals;

/// A telnet client sends this on its break key: the connection is closed.
constexpr bytes_view telnet_break = "\xff\xf4\xff\xfd"sv;

const four_letter_word* find_word(bytes_view name) {
    const auto* const found =
        std::ranges::find(all_four_letter_words, name, &four_letter_word::name);
    return found == std::end(all_four_letter_words) ? nullptr : found;
}

struct word_request {
    server_view& view;
    bytes_view argument;
    replica::instant now;
};

/// Selects the function of a word at compile time.
struct word_name {
    // NOLINTNEXTLINE(google-explicit-constructor): answer_to<"conf">
    constexpr word_name(const char (&literal)[5]) { std::copy_n(literal, 4, letters); }

    constexpr explicit word_name(bytes_view name) { std::copy_n(name.begin(), 4, letters); }

    char letters[4]{};
};

bytes listed_text(bytes_view word, const word_request& asked) {
    const std::unique_ptr<word_listing> listing = begin_listing(word);
    while (!listing->step(asked.view, asked.now)) {
    }
    return listing->text();
}

/// The reason of a quarantine is left out, because it names files and anyone may ask.
bytes health_lines(const ensemble_view& seen) {
    if (seen.health.level == health_level::ok) {
        return {};
    }
    return fmt::format(
        "Health: {}: {}\n{}",
        name_of(seen.health.level),
        seen.known.quarantine.empty() ? seen.health.answer : "this server is quarantined",
        replica::sends_clients_away(seen.known.available) ? "Clients: sent away\n" : ""
    );
}

/// The answer to the word `Name`: one function per row of `all_four_letter_words`.
template <word_name Name>
bytes answer_to(const word_request& asked) = delete;

template <>
bytes answer_to<"admn">(const word_request& asked) {
    const auto& address = asked.view.settings().admin_address;
    const auto& etcd = asked.view.settings().etcd_addresses;
    if (const bytes_view tenant = asked.view.tenant(); !tenant.empty()) {
        const auto& own = asked.view.settings().etcd_addresses_of_tenant;
        return fmt::format(
            "Server: {}\nAdmin: {}\n{}Tenant: {}\n",
            asked.view.settings().configured.server_id,
            address ? address() : "none",
            own && !own(tenant).empty() ? "Etcd: " + own(tenant) + "\n" : "",
            tenant
        );
    }
    const ensemble_view seen = asked.view.ensemble_now(asked.now);
    const bytes& members = seen.known.declared.sentence;
    const bool has_started = !seen.known.members.empty();
    bytes voters;
    if (!seen.known.is_alone && has_started) {
        voters = "Voters: " + voters_report(seen.known, seen.members) + "\n";
    }
    return fmt::format(
        "Server: {}\nAdmin: {}\n{}{}{}{}",
        asked.view.settings().configured.server_id,
        address ? address() : "none",
        etcd && !etcd().empty() ? "Etcd: " + etcd() + "\n" : "",
        voters,
        has_started ? health_lines(seen) : "",
        members.empty() ? "" : "Members: " + members + "\n"
    );
}

template <>
bytes answer_to<"conf">(const word_request& asked) {
    return conf_text(asked.view.configuration_now(), asked.view.sizes());
}

template <>
bytes answer_to<"cons">(const word_request& asked) {
    return listed_text("cons", asked);
}

template <>
bytes answer_to<"crst">(const word_request& asked) {
    asked.view.reset_connections();
    return "Connection stats reset.\n";
}

template <>
bytes answer_to<"dirs">(const word_request& asked) {
    return dirs_text(asked.view.sizes());
}

template <>
bytes answer_to<"dump">(const word_request& asked) {
    return listed_text("dump", asked);
}

template <>
bytes answer_to<"envi">(const word_request& asked) {
    return envi_text(read_process_facts(), asked.view.settings().version);
}

template <>
bytes answer_to<"gtmk">(const word_request& asked) {
    return fmt::format("{}", asked.view.trace_mask());
}

/// Clients read the digest as a Java long: of the 128 bits they get the lower half.
template <>
bytes answer_to<"hash">(const word_request& asked) {
    bytes out;
    for (const replica::digest_point& each : asked.view.server().digest_log()) {
        fmt::format_to(
            std::back_inserter(out),
            "{:x}: {}\n",
            each.at.value,
            static_cast<std::int64_t>(each.value.low)
        );
    }
    return out;
}

template <>
bytes answer_to<"isro">(const word_request& asked) {
    return asked.view.zookeeper().is_read_only()     ? "ro"
           : asked.view.zookeeper().serves_clients() ? "rw"
                                                     : "null";
}

template <>
bytes answer_to<"mntr">(const word_request& asked) {
    const measured_facts measured = asked.view.measured_now({}, asked.now);
    const process_facts process = read_process_facts();
    return mntr_text(collect_metrics({measured, process}));
}

template <>
bytes answer_to<"ruok">(const word_request& /*asked*/) {
    return "imok";
}

template <>
bytes answer_to<"srst">(const word_request& asked) {
    asked.view.reset_server();
    return "Server stats reset.\n";
}

template <>
bytes answer_to<"srvr">(const word_request& asked) {
    return srvr_text(asked.view.server_now(asked.now));
}

template <>
bytes answer_to<"stat">(const word_request& asked) {
    return listed_text("stat", asked);
}

template <>
bytes answer_to<"stmk">(const word_request& asked) {
    std::int64_t mask = asked.view.trace_mask();
    jute::reader{asked.argument}(mask);
    asked.view.set_trace_mask(mask);
    return fmt::format("{}", asked.view.trace_mask());
}

template <>
bytes answer_to<"wchc">(const word_request& asked) {
    return listed_text("wchc", asked);
}

template <>
bytes answer_to<"wchp">(const word_request& asked) {
    return listed_text("wchp", asked);
}

template <>
bytes answer_to<"wchs">(const word_request& asked) {
    return listed_text("wchs", asked);
}

/// In the order of `all_four_letter_words`.
constexpr auto answers = []<std::size_t... Row>(std::index_sequence<Row...>) {
    return std::array{&answer_to<word_name{all_four_letter_words[Row].name}>...};
}
(std::make_index_sequence<std::size(all_four_letter_words)>{});

} // namespace

std::optional<std::size_t> word_argument_size(bytes_view first_four) {
    if (first_four == telnet_break) {
        return 0;
    }
    const four_letter_word* const word = find_word(first_four);
    return word == nullptr ? std::nullopt : std::optional{word->argument_size};
}

four_letter_words::four_letter_words(
    server_view& view, std::function<bool(bytes_view text)> is_allowed
)
    : view_(view), is_allowed_(std::move(is_allowed)) {}

bool four_letter_words::is_allowed(bytes_view text) const {
    return is_allowed_ ? is_allowed_(text) : text == "srvr" || text == "admn";
}

bool four_letter_words::is_listing(bytes_view text) const {
    return begin_listing(text) != nullptr && is_allowed(text) && view_.serves();
}

std::optional<bytes> four_letter_words::answer(
    bytes_view text, bytes_view argument, replica::instant now, bytes_view tenant
) {
    const four_letter_word* const word = find_word(text);
    std::optional<server_view> view = view_.of_tenant(tenant);
    if (word == nullptr || !view) {
        return std::nullopt;
    }
    if (!is_allowed(text)) {
        return fmt::format("{} is not executed because it is not in the whitelist.\n", text);
    }
    if (!view->serves() && !word->is_answered_always) {
        const bytes known = "This ZooKeeper instance is not currently serving requests\n";
        return view_.server().is_witness() ? fmt::format("{}Witness: {}\n", known, witness_text)
                                           : known;
    }
    const auto row = static_cast<std::size_t>(word - std::begin(all_four_letter_words));
    return answers[row]({*view, argument, now});
}

} // namespace conclave::admin
