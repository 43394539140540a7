#include "client/shell/job/job.hpp"

#include "client/shell/job/process_tree.hpp"
#include "client/shell/signal_reader.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

namespace conclave::shell {

namespace {

/// The shell's side of the keeper. While it exists, the shell adopts the job if the keeper is
/// killed.
class keeper_link {
public:
    keeper_link(event_loop& loop, const job_deadlines& first)
        : channel_(loop.context()), deadlines_(first) {
        for (const process& each : descendants()) {
            unrelated_.insert(each.id);
        }
        prctl(PR_SET_CHILD_SUBREAPER, 1);
    }

    keeper_link(const keeper_link&) = delete;
    keeper_link& operator=(const keeper_link&) = delete;

    /// The lock is released after this, so no part of the job may be left, whatever has happened.
    // NOLINTNEXTLINE(bugprone-exception-escape): only without any memory
    ~keeper_link() {
        end_keeper();
        prctl(PR_SET_CHILD_SUBREAPER, 0);
    }

    /// Returns an error number, or 0.
    int start(const std::vector<std::string>& words, const sigset_t& mask) {
        std::array<int, 2> ends{};
        if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
            return errno;
        }
        sigset_t all{};
        sigset_t earlier{};
        sigfillset(&all);
        pthread_sigmask(SIG_BLOCK, &all, &earlier);
        keeper_ = fork();
        if (keeper_ == 0) {
            close(ends[0]);
            become_keeper(ends[1], words, mask, deadlines_);
        }
        const int failed = keeper_ < 0 ? errno : 0;
        pthread_sigmask(SIG_SETMASK, &earlier, nullptr);
        close(ends[1]);
        channel_.assign(ends[0]);
        return failed;
    }

    void set_deadlines(const job_deadlines& next) {
        if (std::exchange(deadlines_, next) != next) {
            send_order(0);
        }
    }

    void send_order(int signal, bool is_from_keyboard = false) {
        const keeper_order order{deadlines_, signal, is_from_keyboard};
        // A keeper that is gone is noticed by `listen`.
        static_cast<void>(
            send(channel_.native_handle(), &order, sizeof order, MSG_NOSIGNAL | MSG_DONTWAIT)
        );
    }

    /// Calls `on_report` with each report up to the last one, or with nothing if the keeper dies.
    void listen(const std::function<void(std::optional<keeper_report>)>& on_report) {
        channel_.async_read_some(
            boost::asio::buffer(&report_, sizeof report_),
            [this,
             on_report,
             alive = std::weak_ptr{lives_}](boost::system::error_code failed, std::size_t) {
                if (alive.expired()) {
                    return;
                }
                // A keeper that exits with unread orders resets the socket, but its report follows.
                if (failed == boost::asio::error::connection_reset) {
                    return listen(on_report);
                }
                has_ended_ = !failed && report_.what != keeper_report::kind::lingering;
                if (failed || has_ended_) {
                    end_keeper();
                } else {
                    listen(on_report);
                }
                on_report(failed ? std::nullopt : std::optional{report_});
            }
        );
    }

private:
    void end_keeper() {
        if (keeper_ <= 0) {
            return;
        }
        kill(keeper_, SIGKILL);
        waitpid(std::exchange(keeper_, 0), nullptr, 0);
        if (!has_ended_) {
            kill_adopted();
        }
    }

    void kill_adopted() const {
        for (auto left = descendants(unrelated_); !left.empty(); left = descendants(unrelated_)) {
            for (const process& each : left) {
                kill(each.id, SIGKILL);
            }
            waitpid(left.front().id, nullptr, 0);
        }
    }

    boost::asio::posix::stream_descriptor channel_;
    job_deadlines deadlines_;
    std::set<pid_t> unrelated_; ///< the descendants that the shell had before the job
    pid_t keeper_ = 0;
    keeper_report report_;
    bool has_ended_ = false;
    std::shared_ptr<bool> lives_ = std::make_shared<bool>(true);
};

unexpected<failure> cannot_run(const std::string& program, int error) {
    return failed_because(fmt::format("{} cannot be run: {}", program, std::strerror(error)));
}

outcome<job_end> end_of(const std::optional<keeper_report>& last, const std::string& program) {
    if (!last) {
        return failed_because(fmt::format(
            "the process that supervised {} was killed, so the job was sent SIGKILL", program
        ));
    }
    if (last->what == keeper_report::kind::cannot_run) {
        return cannot_run(program, last->value);
    }
    return job_end{last->value, last->was_stopped, last->was_killed};
}

outcome<job_end> supervise_job(
    shell& in,
    const std::vector<std::string>& words,
    const std::function<job_deadlines()>& deadlines
) {
    keeper_link link{in.loop(), deadlines()};
    const signal_reader signals{
        in.loop(), [&](signal_reader::received signal) {
            if (signal.number != SIGINT) {
                in.quit();
            }
            link.send_order(signal.number, signal.number == SIGINT && signal.is_from_terminal);
        }};
    if (const int failed = link.start(words, signals.earlier_mask()); failed != 0) {
        return cannot_run(words.front(), failed);
    }
    std::optional<outcome<job_end>> end;
    link.listen([&](const std::optional<keeper_report>& report) {
        if (report && report->what == keeper_report::kind::lingering) {
            in.output().remark(fmt::format(
                "{} has ended, but its process {} still runs and keeps the lock; Ctrl-C or SIGTERM "
                "stops it. Start daemons with setsid, in their foreground mode",
                words.front(),
                report->value
            ));
            return;
        }
        end = end_of(report, words.front());
    });
    in.loop().forget_interrupt();
    in.loop().set_interrupts_ignored(true);
    static_cast<void>(in.loop().run_until([&] {
        if (!end) {
            link.set_deadlines(deadlines());
        }
        return end.has_value();
    }));
    in.loop().set_interrupts_ignored(false);
    return *std::move(end);
}

} // namespace

outcome<job_end> run_job(
    shell& in,
    const std::vector<std::string>& words,
    const std::function<job_deadlines()>& deadlines
) {
    in.output().flush();
    in.output().hold();
    auto end = supervise_job(in, words, deadlines);
    in.output().release();
    return end;
}

} // namespace conclave::shell
