#include "client/shell/job/keeper.hpp"

#include "client/shell/child_process.hpp"
#include "client/shell/ignored_signals.hpp"
#include "client/shell/job/process_tree.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

namespace conclave::shell {

namespace {

/// While a job is ending, the keeper looks this often for orphans and daemons, of which no signal
/// tells it.
constexpr std::chrono::milliseconds rescan_interval{100};
/// The shell is notified of processes that the program has left running after this time.
constexpr std::chrono::seconds lingering_notice_delay{1};

void send_report(int channel, const keeper_report& report) {
    static_cast<void>(send(channel, &report, sizeof report, MSG_NOSIGNAL));
}

/// The keeper must not hold the shell's connections, or the pipes that the job writes to.
void close_all_but(std::array<int, 3> kept) {
    std::ranges::sort(kept);
    for (int descriptor = 0; descriptor < kept.back(); ++descriptor) {
        if (!std::ranges::binary_search(kept, descriptor)) {
            close(descriptor);
        }
    }
}

class keeper {
public:
    using clock = client::session_clock;

    keeper(int channel, const job_deadlines& first) : channel_(channel), deadlines_(first) {
        sigset_t signals{};
        sigemptyset(&signals);
        for (const int number : {SIGCHLD, SIGHUP, SIGINT, SIGTERM}) {
            sigaddset(&signals, number);
        }
        signals_ = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
        timer_ = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC);
    }

    keeper_report run(const std::vector<std::string>& words, const sigset_t& mask) {
        if (signals_ < 0 || timer_ < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) {
            return {keeper_report::kind::cannot_run, errno};
        }
        if (clock::now() >= deadlines_.stop_at) { // The shell was paused after the acquisition.
            return {keeper_report::kind::ended, 0, true};
        }
        const auto started = start_program(words, mask);
        if (!started) {
            return {keeper_report::kind::cannot_run, started.error()};
        }
        program_ = *started;
        // The job stays in the shell's process group, where it can read the terminal. The keeper
        // leaves that group and the shell's name, so that Ctrl-Z and `killall` do not reach it. It
        // leaves the session too, or the end of the job could make the kernel send SIGHUP to the
        // group.
        setsid();
        prctl(PR_SET_NAME, "job-keeper");
        close_all_but({channel_, signals_, timer_});
        while (reap() && !are_only_daemons_left()) {
            enforce();
            await_event();
        }
        return {
            keeper_report::kind::ended,
            exit_code_of_status(status_.value_or(0)),
            was_stopped_,
            was_killed_};
    }

private:
    /// Returns whether a process of the job is left.
    bool reap() {
        siginfo_t ended{};
        bool has_children = true;
        while ((has_children = waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) == 0) &&
               ended.si_pid != 0) {
            const pid_t child = std::exchange(ended.si_pid, 0);
            program_ignored_hangup_ =
                child == program_ ? ignores_hangup(child) : program_ignored_hangup_;
            int status = 0;
            waitpid(child, &status, 0);
            if (child == program_) {
                status_ = status;
                program_ended_at_ = clock::now();
            }
        }
        // A program that a signal has ended, such as by Ctrl-C, cannot stop its children.
        const bool was_interrupted = status_ && (WIFSIGNALED(*status_) || stop_signal_ == SIGINT);
        if (was_interrupted && stop_signal_ != SIGTERM && !was_killed_) {
            signal_all(SIGTERM);
        }
        return has_children;
    }

    /// Recognizes `setsid` and `nohup`. Inherited state makes a process no daemon: an
    /// ignored SIGHUP, or a session such as the one that `su -c` starts.
    [[nodiscard]] bool is_daemon(pid_t id) const {
        const bool may_have_inherited = program_ignored_hangup_ || was_ignored_at_start(SIGHUP);
        return getsid(id) == id || (!may_have_inherited && ignores_hangup(id));
    }

    /// A job that ends by itself may leave a daemon, such as a service that it has deployed.
    bool are_only_daemons_left() {
        if (!status_ || stop_signal_ != 0) {
            return false;
        }
        const auto left = descendants();
        const auto worker = std::ranges::find_if(left, [this](const process& each) {
            return each.parent == getpid() && !is_daemon(each.id);
        });
        if (worker != left.end() && clock::now() >= program_ended_at_ + lingering_notice_delay &&
            !std::exchange(has_reported_lingering_, true)) {
            send_report(channel_, {keeper_report::kind::lingering, worker->id});
        }
        return worker == left.end() && !left.empty();
    }

    void enforce() {
        const clock::time_point now = clock::now();
        if (now >= deadlines_.stop_at && !std::exchange(was_stopped_, true)) {
            signal_all(SIGTERM);
        }
        if (now >= deadlines_.kill_at || was_killed_) {
            was_killed_ = true;
            signal_all(SIGKILL);
        } else if (stop_signal_ != 0) {
            signal_orphans();
        }
    }

    void signal_all(int number) {
        stop_signal_ = number;
        signaled_.clear();
        // A script would begin its next command if its current one ended before it got the signal.
        const auto others = descendants();
        if (!status_) {
            signal_once(program_);
        }
        for (const process& each : others) {
            signal_once(each.id);
        }
    }

    /// A process that was starting during `signal_all` has missed the signal. It gets it once its
    /// parent has ended. Until then it may be a command that the parent runs to clean up.
    void signal_orphans() {
        std::set<pid_t> parents{getpid()};
        for (const process& each : descendants()) {
            if (parents.contains(each.parent) && !signaled_.contains(each.id)) {
                parents.insert(each.id);
                signal_once(each.id);
            }
        }
    }

    void signal_once(pid_t id) {
        if (signaled_.insert(id).second) {
            kill(id, stop_signal_);
            kill(id, SIGCONT); // A stopped process would not see the signal.
        }
    }

    void await_event() {
        clock::time_point wake_at = was_stopped_ ? deadlines_.kill_at : deadlines_.stop_at;
        if (status_ || stop_signal_ != 0) {
            const clock::time_point rescan_at = clock::now() + rescan_interval;
            wake_at = was_killed_ ? rescan_at : std::min(wake_at, rescan_at);
        }
        const auto seconds = std::chrono::floor<std::chrono::seconds>(wake_at);
        const itimerspec alarm{
            {}, {seconds.time_since_epoch().count(), (wake_at - seconds).count()}};
        timerfd_settime(timer_, TFD_TIMER_ABSTIME, &alarm, nullptr);
        std::array<pollfd, 3> events{
            {{has_shell_ ? channel_ : -1, POLLIN, 0}, {signals_, POLLIN, 0}, {timer_, POLLIN, 0}}};
        poll(events.data(), events.size(), -1);
        take_orders();
        forward_signals();
    }

    void take_orders() {
        keeper_order order;
        while (has_shell_) {
            const ssize_t size = recv(channel_, &order, sizeof order, MSG_DONTWAIT);
            if (size < 0 && errno == EAGAIN) {
                return;
            }
            if (size != sizeof order) {
                has_shell_ = false;
                deadlines_.stop_at = {};
            } else {
                deadlines_ = order.deadlines;
                // The keyboard has reached the program, but shells let background processes ignore
                // it.
                forward(order.is_from_keyboard && !status_ ? 0 : order.signal);
            }
        }
    }

    /// SIGHUP often means "reload", which the children of the program would not survive.
    void forward(int number) {
        if (number == SIGHUP && !status_) {
            kill(program_, SIGHUP);
        } else if (number != 0) {
            signal_all(status_ ? SIGTERM : number);
        }
    }

    /// A job that signals its parent means the shell.
    void forward_signals() const {
        signalfd_siginfo received{};
        while (read(signals_, &received, sizeof received) == sizeof received) {
            if (received.ssi_signo != SIGCHLD && received.ssi_code != SI_KERNEL &&
                getppid() == shell_) {
                kill(shell_, static_cast<int>(received.ssi_signo));
            }
        }
    }

    int channel_;
    int signals_ = -1;
    int timer_ = -1;
    pid_t shell_ = getppid();
    bool has_shell_ = true;
    job_deadlines deadlines_;
    pid_t program_ = 0;
    std::optional<int> status_; ///< of the program
    clock::time_point program_ended_at_;
    bool program_ignored_hangup_ = false;
    int stop_signal_ = 0; ///< the last signal for the whole job
    std::set<pid_t> signaled_;
    bool was_stopped_ = false;
    bool was_killed_ = false;
    bool has_reported_lingering_ = false;
};

} // namespace

void become_keeper(
    int channel,
    const std::vector<std::string>& words,
    const sigset_t& mask,
    const job_deadlines& first
) noexcept {
    send_report(channel, keeper{channel, first}.run(words, mask));
    _exit(EXIT_SUCCESS);
}

} // namespace conclave::shell
