#include "server/etcd_program/etcd_log.hpp"

#include "server/daemon/log_output.hpp"
#include "server/etcd_program/start_failure.hpp"

#include <conclave/log_line.hpp>

#include <fmt/chrono.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>

namespace conclave::as_etcd {

namespace {

/// Constant once threads run. The descriptors stay open until the program ends.
struct log_target {
    std::vector<int> descriptors{STDERR_FILENO};
    bool is_json = false;
    bool is_silent = false;
};

log_target& current_target() {
    static log_target target;
    return target;
}

std::string formatted_line(std::string_view level, std::string_view message) {
    const auto now = std::chrono::system_clock::now();
    const std::string time = fmt::format(
        "{:%Y-%m-%dT%H:%M:%S}.{:06}Z",
        fmt::gmtime(std::chrono::system_clock::to_time_t(now)),
        now.time_since_epoch() / std::chrono::microseconds{1} % 1'000'000
    );
    if (!current_target().is_json) {
        return fmt::format("{}\t{}\t{}\n", time, level, text::without_controls(message));
    }
    return fmt::format(
        R"({{"level":"{}","ts":"{}","caller":"conclave","msg":{}}})"
        "\n",
        level,
        time,
        nlohmann::json(message).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)
    );
}

std::string format_as_etcd(log_level level, std::string_view message) {
    constexpr std::string_view names[] = {"debug", "info", "warn", "error"};
    return formatted_line(names[static_cast<std::size_t>(level)], message);
}

void write_to_targets(log_level level, std::string_view message) {
    if (current_target().is_silent) {
        return;
    }
    const std::string line = format_as_etcd(level, message);
    for (const int each : current_target().descriptors) {
        write_log_line(each, level, line);
    }
}

int open_output(std::string name, const given_flags& flags) {
    for (const std::string_view scheme : {"file://localhost/", "file:///"}) {
        if (name.starts_with(scheme)) {
            name.erase(0, scheme.size() - 1);
        }
    }
    if (name == "default" || name == "stderr" || name == "systemd/journal") {
        return STDERR_FILENO;
    }
    if (name == "stdout") {
        return STDOUT_FILENO;
    }
    if (flags.is_on("enable-log-rotation")) { // only then does etcd create the directory
        std::error_code ignored;              // `open` fails next
        std::filesystem::create_directories(std::filesystem::path{name}.parent_path(), ignored);
    }
    const int opened = ::open(
        name.c_str(),
        O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC,
        S_IRUSR | S_IWUSR | S_IRGRP | S_IROTH
    );
    if (opened < 0) {
        refuse_start(
            "{}: cannot open {}: {}", flags.origin("log-outputs"), name, std::strerror(errno)
        );
    }
    return opened;
}

log_level level_of(const std::string& name, const given_flags& flags) {
    constexpr std::pair<std::string_view, log_level> levels[] = {
        {"debug", log_level::debug},
        {"info", log_level::info},
        {"warn", log_level::warning},
        {"warning", log_level::warning},
        {"error", log_level::error},
        {"dpanic", log_level::error},
        {"panic", log_level::error},
        {"fatal", log_level::error}};
    for (const auto& [known, level] : levels) {
        if (known == name) {
            return level;
        }
    }
    refuse_start("{}: use debug, info, warn, error, panic or fatal", flags.origin("log-level"));
}

} // namespace

void start_log(const given_flags& flags) {
    const std::string name =
        flags.is_on("debug") ? "debug" : text::lower_case(flags.text("log-level", "info"));
    const log_level lowest = level_of(name, flags);
    const std::string format = flags.text("log-format", "json");
    if (format != "json" && format != "console") {
        refuse_start("{}: use json or console", flags.origin("log-format"));
    }
    log_target made{{}, format == "json", lowest == log_level::error && name != "error"};
    for (const std::string& each : text::parse_words(flags.text("log-outputs", "default"))) {
        const int descriptor = open_output(each, flags);
        if (std::ranges::count(made.descriptors, descriptor) == 0) {
            made.descriptors.push_back(descriptor);
        }
    }
    current_target() = std::move(made);
    start_log_threads(current_target().descriptors, &format_as_etcd);
    print_log_lines(lowest); // for the reports of contained errors
    set_log_sink(&write_to_targets, lowest);
}

void log_last_line(std::string_view reason) {
    const std::string line = formatted_line("fatal", reason);
    write_log_line(STDERR_FILENO, log_level::error, line);
    for (const int each : current_target().descriptors) {
        if (each > STDERR_FILENO) {
            write_log_line(each, log_level::error, line);
        }
    }
}

} // namespace conclave::as_etcd
