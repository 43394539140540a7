/// The actions get, put and del.
#include "client/shell/keys/actions.hpp"

#include <conclave/identity.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <limits>

namespace conclave::shell::keys {

namespace {

unexpected<failure> no_such_key(bytes_view key) {
    return failed_as(
        exit_code::no_node,
        fmt::format("{}: there is no such key; --prefix selects all keys that begin so", shown(key))
    );
}

void print_record(shell& in, const action_request& asked, const record& found) {
    if (in.output().chosen_look() == look::json) {
        json written = record_json(found);
        if (asked.omits_values) {
            written.erase("value");
        }
        return print_result(in, written, {});
    }
    if (asked.is_prefix || asked.omits_values) {
        in.print(answer::done{in.output().on().colours.paint(shown(found.key), emphasis::name)});
    }
    if (!asked.omits_values) {
        in.print(answer::node_value{
            {},
            found.value,
            false,
            asked.is_raw ? answer::data_form::raw : answer::data_form::text,
            {}});
    }
}

/// The server counts all remaining keys for each page, so pages grow until they have about 8 MiB.
std::int64_t next_page_length(std::int64_t length, std::size_t size) {
    constexpr std::int64_t size_wanted = 8 << 20;
    constexpr std::int64_t record_overhead = 128;
    constexpr std::int64_t growth_max = 8;
    const std::int64_t fitting =
        size_wanted / (static_cast<std::int64_t>(size) / length + record_overhead);
    return std::clamp<std::int64_t>(fitting, 1, length * growth_max);
}

outcome<> print_pages(shell& in, gateway& server, const action_request& asked, json request) {
    bool has_any = false;
    const auto read = read_range(server, std::move(request), asked.limit, [&](const record& found) {
        print_record(in, asked, found);
        has_any = true;
        return in.output().is_sound();
    });
    return read && !has_any && !asked.is_prefix ? outcome<>{no_such_key(asked.key)} : read;
}

} // namespace

outcome<> read_range(
    gateway& server, json request, std::int64_t count_max, function_ref<bool(record)> visit
) {
    constexpr std::int64_t first_length = 64;
    std::int64_t left = count_max != 0 ? count_max : std::numeric_limits<std::int64_t>::max();
    for (std::int64_t length = first_length; left > 0;) {
        request["limit"] = std::min(length, left);
        const auto page = server.call("kv/range", request);
        if (!page) {
            return unexpected{page.error()};
        }
        std::size_t size = 0;
        for (const json& each : member_of(*page, "kvs")) {
            record found = record_of(each);
            request["key"] = base64(found.key + '\0');
            size += found.key.size() + found.value.size();
            --left;
            if (!visit(std::move(found))) {
                return {};
            }
        }
        if (member_of(*page, "more") != true) {
            break;
        }
        if (number_of(request, "revision") == 0) {
            request["revision"] = revision_of(*page);
        }
        length = next_page_length(length, size);
    }
    return {};
}

outcome<> get(shell& in, gateway& server, const action_request& asked) {
    json request = range_of(asked.key, asked.is_prefix);
    request["revision"] = asked.revision;
    request["keys_only"] = asked.omits_values;
    request["count_only"] = asked.only_counts;
    if (!asked.only_counts) {
        return print_pages(in, server, asked, std::move(request));
    }
    const auto counted = server.call("kv/range", request);
    if (!counted) {
        return unexpected{counted.error()};
    }
    in.print(answer::number{"key_count", number_of(*counted, "count")});
    return {};
}

outcome<> put(shell& in, gateway& server, const action_request& asked) {
    const auto done = server.call_once(
        "kv/put",
        {{"key", base64(asked.key)},
         {"value", base64(asked.value)},
         {"lease", std::to_string(asked.lease)}}
    );
    if (!done) {
        return unexpected{done.error()};
    }
    print_result(in, {{"revision", revision_of(*done)}}, {});
    return {};
}

outcome<> remove(shell& in, gateway& server, const action_request& asked) {
    const auto done = server.call_once("kv/deleterange", range_of(asked.key, asked.is_prefix));
    if (!done) {
        return unexpected{done.error()};
    }
    const std::int64_t count = number_of(*done, "deleted");
    if (count == 0 && !asked.is_prefix) {
        return no_such_key(asked.key);
    }
    print_result(
        in,
        {{"deleted_count", count}, {"revision", revision_of(*done)}},
        asked.is_prefix ? fmt::format("deleted {} key{}", count, count == 1 ? "" : "s") : ""
    );
    return {};
}

} // namespace conclave::shell::keys
