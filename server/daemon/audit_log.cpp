#include "server/daemon/audit_log.hpp"

#include "server/daemon/log_output.hpp"
#include "server/daemon/wall_clock.hpp"

#include <conclave/control_characters.hpp>
#include <conclave/log_line.hpp>
#include <conclave/path.hpp>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fcntl.h>
#include <mutex>
#include <pwd.h>
#include <stdexcept>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace conclave {

namespace {

bytes name_of_process_user() {
    std::array<char, 4096> memory{};
    passwd entry{};
    passwd* found = nullptr;
    const int failed = ::getpwuid_r(::geteuid(), &entry, memory.data(), memory.size(), &found);
    return failed == 0 && found != nullptr ? bytes{found->pw_name} : std::to_string(::geteuid());
}

/// Who a client is by one of its identities: the address, the name in front of the digest.
bytes_view user_of(const identity& each) {
    const bytes_view id = each.id;
    return each.scheme == "digest" ? id.substr(0, id.find(':')) : id;
}

bytes users_of(const identities& who) {
    bytes users;
    for (const identity& each : who) {
        const bytes_view user = user_of(each);
        if (!user.empty()) {
            users.append(users.empty() ? "" : ",").append(user);
        }
    }
    return users;
}

bytes_view address_of(const identities& who) {
    for (const identity& each : who) {
        if (each.scheme == "ip") {
            return each.id;
        }
    }
    return {};
}

/// What would break the line or make up a field is written as an escape.
void append_field(bytes& line, bytes_view key, bytes_view value) {
    if (value.empty()) {
        return;
    }
    line.append(line.empty() ? "" : "\t").append(key).append("=");
    line += text::with_unicode_escapes(utf8::replace_invalid(value));
}

replica::audit_event server_event(bytes_view operation) {
    replica::audit_event made;
    made.operation = operation;
    return made;
}

} // namespace

bytes audit_line(const replica::audit_event& event, bytes_view server_user) {
    const bool is_invoked = event.operation == "serverStop" || !event.is_outcome_known;
    bytes line;
    if (event.session != session_id{}) {
        append_field(
            line, "session", fmt::format("0x{:x}", static_cast<std::uint64_t>(event.session.value))
        );
    }
    append_field(line, "user", event.who.empty() ? bytes{server_user} : users_of(event.who));
    append_field(line, "ip", address_of(event.who));
    append_field(line, "operation", event.operation);
    append_field(line, "znode", event.path);
    append_field(line, "znode_type", event.node_type);
    append_field(line, "acl", event.acl);
    append_field(line, "target", event.target);
    append_field(line, "tenant", event.tenant);
    append_field(line, "result", is_invoked ? "invoked" : event.succeeded ? "success" : "failure");
    return line;
}

class audit_log::writer {
public:
    explicit writer(std::string file);

    ~writer() { close(); }

    /// @return true if the queue was empty
    [[nodiscard]] bool append(std::vector<replica::audit_event> events);
    void write_queued();

private:
    struct timed_event {
        std::int64_t wall_ms = 0;
        replica::audit_event what;
    };

    void write(const std::vector<timed_event>& events, std::uint64_t lost);
    void write_line(std::int64_t wall_ms, bool succeeded, const bytes& line);
    void follow_file();
    [[nodiscard]] bool is_moved() const;
    void open();
    void flush();
    void close();

    const std::string path_;
    const bytes server_user_;
    int file_ = -1; ///< not a stdio stream, because `exit` would wait to flush it
    bytes buffer_;
    bool has_complained_ = false;
    std::uint64_t unwritten_count_ = 0; ///< events, since the file could be written last

    std::mutex mutex_;
    std::vector<timed_event> queue_;
    std::size_t queue_size_ = 0;
    std::uint64_t lost_count_ = 0;
};

audit_log::audit_log(std::string file) : writer_(std::make_shared<writer>(std::move(file))) {
    thread_.start();
    append({server_event("serverStart")});
}

audit_log::~audit_log() {
    constexpr std::chrono::seconds time_max{5};
    append({server_event("serverStop")});
    if (thread_.detach(time_max)) {
        return;
    }
    log(log_level::error,
        "the audit log may lack its last events: they were not written within {} s; check the "
        "program or disk that receives it",
        time_max.count());
}

void audit_log::append(std::vector<replica::audit_event> events) {
    if (!events.empty() && writer_->append(std::move(events))) {
        thread_.post([shared = writer_] { shared->write_queued(); });
    }
}

audit_log::writer::writer(std::string file)
    : path_(std::move(file)), server_user_(name_of_process_user()) {
    if (!path_.empty()) {
        open();
        if (file_ < 0) {
            throw std::runtime_error{
                fmt::format("audit.logFile={} cannot be written: {}", path_, std::strerror(errno))};
        }
    }
}

bool audit_log::writer::append(std::vector<replica::audit_event> events) {
    const std::int64_t now = wall_clock_ms();
    const std::lock_guard lock{mutex_};
    const bool was_empty = queue_.empty();
    for (replica::audit_event& each : events) {
        if (queue_.size() < queue_count_max && queue_size_ < queue_size_max) {
            queue_size_ += each.path.size() + each.acl.size() + each.target.size();
            for (const identity& user : each.who) {
                queue_size_ += user.id.size();
            }
            queue_.push_back({now, std::move(each)});
        } else {
            ++lost_count_;
        }
    }
    return was_empty;
}

void audit_log::writer::write_queued() {
    std::unique_lock lock{mutex_};
    const std::vector<timed_event> taken = std::exchange(queue_, {});
    const std::uint64_t lost = std::exchange(lost_count_, 0);
    queue_size_ = 0;
    lock.unlock();
    write(taken, lost);
}

void audit_log::writer::write(const std::vector<timed_event>& events, std::uint64_t lost) {
    follow_file();
    if (lost != 0) {
        log(log_level::error, "dropped {} audit events: writing to the audit log is too slow", lost
        );
    }
    const std::uint64_t missing = unwritten_count_ + lost;
    if (missing != 0) {
        write_line(wall_clock_ms(), false, fmt::format("operation=eventsLost\tcount={}", missing));
    }
    for (const timed_event& each : events) {
        write_line(each.wall_ms, each.what.succeeded, audit_line(each.what, server_user_));
    }
    flush();
    const bool is_written = path_.empty() || file_ >= 0;
    unwritten_count_ = is_written ? 0 : missing + events.size();
    if (!is_written && !std::exchange(has_complained_, true)) {
        log(log_level::error,
            "the audit log {} cannot be written, and lacks what happens meanwhile: {}",
            path_,
            std::strerror(errno));
    }
    has_complained_ = has_complained_ && !is_written;
}

void audit_log::writer::write_line(std::int64_t wall_ms, bool succeeded, const bytes& line) {
    if (path_.empty()) {
        await_log_room(); // the queue of events holds far more than that of the log
        return log(succeeded ? log_level::info : log_level::warning, "audit {}", line);
    }
    if (file_ < 0) {
        return;
    }
    constexpr std::int64_t second_ms = 1000;
    std::tm fields{};
    const std::time_t seconds = wall_ms / second_ms;
    ::localtime_r(&seconds, &fields);
    buffer_ += fmt::format(
        "{:%Y-%m-%d %H:%M:%S},{:03} {} audit: {}\n",
        fields,
        wall_ms % second_ms,
        succeeded ? "INFO" : "ERROR",
        line
    );
    constexpr std::size_t buffer_size_max = std::size_t{64} << 10U;
    if (buffer_.size() >= buffer_size_max) {
        flush();
    }
}

/// A failure closes the file, and the next batch opens it again.
void audit_log::writer::flush() {
    for (bytes_view rest = buffer_; !rest.empty() && file_ >= 0;) {
        const ssize_t size = ::write(file_, rest.data(), rest.size());
        if (size > 0) {
            rest.remove_prefix(static_cast<std::size_t>(size));
        } else if (size == 0 || errno != EINTR) {
            close();
        }
    }
    buffer_.clear();
}

/// Who rotates logs moves the file away and expects a new one.
void audit_log::writer::follow_file() {
    if (!path_.empty() && (file_ < 0 || is_moved())) {
        open();
    }
}

bool audit_log::writer::is_moved() const {
    struct ::stat of_path {};

    struct ::stat of_file {};

    return ::stat(path_.c_str(), &of_path) != 0 || ::fstat(file_, &of_file) != 0 ||
           of_path.st_ino != of_file.st_ino || of_path.st_dev != of_file.st_dev;
}

void audit_log::writer::open() {
    close();
    // The events name users and protected paths. A log collector can read them through the group.
    file_ = ::open(
        path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR | S_IRGRP
    );
}

void audit_log::writer::close() {
    if (file_ >= 0) {
        ::close(std::exchange(file_, -1));
    }
}

} // namespace conclave
