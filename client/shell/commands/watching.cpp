/// Watching until the user has seen enough.
#include "client/shell/arguments.hpp"
#include "client/shell/data_text.hpp"
#include "client/shell/shell.hpp"

#include <conclave/client/error.hpp>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <ctime>
#include <limits>

namespace conclave::shell::commands {

namespace operation = client::operation;

namespace {

struct next_event {
    boost::system::error_code failed;
    client::watch_event what;
};

/// Nothing on Ctrl-C.
std::optional<next_event> await_event(shell& in, client::watch& from) {
    const auto next = std::make_shared<std::optional<next_event>>();
    from.async_next([next](boost::system::error_code failed, const client::watch_event& event) {
        *next = next_event{failed, event};
    });
    return in.loop().run_until([&] { return next->has_value(); }) == wait_end::done ? *next
                                                                                    : std::nullopt;
}

/// "07:03:10  the data". The data is that of now: it may have changed again since the event.
std::string remark_on(shell& in, const client::watch_event& event) {
    constexpr std::size_t data_width = 50;
    constexpr std::chrono::milliseconds data_limit{1000};
    const std::time_t now = std::time(nullptr);
    std::tm local{};
    localtime_r(&now, &local);
    std::string text = fmt::format("{:%H:%M:%S}", local);
    using kind = client::watch_event::kind;
    if (event.what == kind::created || event.what == kind::data_changed) {
        const auto node = in.server().ask(operation::get{event.path}, data_limit);
        const std::string data = node ? summary_of(node->data, data_width) : std::string{};
        text += (data.empty() ? "" : "  ") + data;
    }
    return text;
}

} // namespace

outcome<> watch(shell& in, const arguments& given) {
    const auto count = given.number(
        "n", 1, std::numeric_limits<std::int64_t>::max(), "-n must be a number of events"
    );
    if (!count) {
        return unexpected{count.error()};
    }
    const std::string& path = given.word(0);
    const auto mode =
        given.has("r") ? client::watch_mode::recursive : client::watch_mode::persistent;
    auto added = in.server().ask(operation::add_watch{path, mode});
    if (!added) {
        return failed_with(added.error(), path);
    }
    client::watch watched = *std::move(added);
    if (in.output().is_terminal()) {
        in.output().remark(fmt::format("watching {}; Ctrl-C ends that", path));
    }
    std::int64_t left = count->value_or(std::numeric_limits<std::int64_t>::max());
    while (left > 0) {
        const auto next = await_event(in, watched);
        if (!next) {
            return {}; // the usual way to end it
        }
        if (next->failed == make_error_code(client::error::events_lost)) {
            in.output().remark("some watch events were lost, because they arrived too fast");
            continue;
        }
        if (next->failed) {
            return failed_with(next->failed, path);
        }
        // Scripts take the last word of a line for the zxid.
        const bool is_for_people =
            in.output().chosen_look() == look::text && in.output().is_terminal();
        in.print(answer::event{next->what, is_for_people ? remark_on(in, next->what) : ""});
        in.output().flush();
        --left;
    }
    return {};
}

} // namespace conclave::shell::commands
