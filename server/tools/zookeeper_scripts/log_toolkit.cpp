#include "server/tools/zookeeper_scripts/java_text.hpp"
#include "server/tools/zookeeper_scripts/log_records.hpp"
#include "server/tools/zookeeper_scripts/tools.hpp"
#include "server/tools/zookeeper_scripts/transaction_text.hpp"

#include <fmt/format.h>

#include <array>
#include <cctype>
#include <filesystem>
#include <getopt.h>
#include <iostream>
#include <stdexcept>
#include <unistd.h>

namespace conclave::zookeeper_scripts {

namespace {

constexpr std::string_view log_usage =
    "usage: TxnLogToolkit [-dhrvc] <txn_log_file_name> (-z <zxid>)\n"
    " -c,--chop         Chop mode. Chop txn file to a zxid.\n"
    " -d,--dump         Dump mode. Dump all entries of the log file with printing the content of a "
    "nodepath (default)\n"
    " -h,--help         Print help message\n"
    " -r,--recover      Recovery mode. Re-calculate CRC for broken entries.\n"
    " -v,--verbose      Be verbose in recovery mode: print all entries, not just fixed ones.\n"
    " -y,--yes          Non-interactive mode: repair all CRC errors without asking\n"
    " -z,--zxid <arg>   Used with chop. Zxid to which to chop.\n";

constexpr std::array<option, 8> long_options{{
    {"chop", no_argument, nullptr, 'c'},
    {"dump", no_argument, nullptr, 'd'},
    {"help", no_argument, nullptr, 'h'},
    {"recover", no_argument, nullptr, 'r'},
    {"verbose", no_argument, nullptr, 'v'},
    {"yes", no_argument, nullptr, 'y'},
    {"zxid", required_argument, nullptr, 'z'},
    {nullptr, 0, nullptr, 0},
}};

/// An error with the exit code that ZooKeeper has for it.
struct tool_error : std::runtime_error {
    tool_error(int code, const std::string& text) : std::runtime_error{text}, exit_code{code} {}

    int exit_code;
};

struct settings {
    bool is_chop = false;
    bool is_recovery = false;
    bool is_verbose = false;
    bool repairs_all = false;
    std::optional<std::string> end_zxid;
    std::string path;
};

/// Reads options in any place. @return  the exit code if the program ends here
std::optional<int> parse(int count, char** values, settings& into) {
    ::opterr = 0;
    for (int letter = 0;
         (letter = ::getopt_long(count, values, ":cdhrvyz:", long_options.data(), nullptr)) !=
         -1;) {
        switch (letter) {
        case 'c':
            into.is_chop = true;
            break;
        case 'd':
            break;
        case 'h':
            fmt::print("{}", log_usage);
            return 0;
        case 'r':
            into.is_recovery = true;
            break;
        case 'v':
            into.is_verbose = true;
            break;
        case 'y':
            into.repairs_all = true;
            break;
        case 'z':
            into.end_zxid = ::optarg;
            break;
        default:
            fmt::print(
                stderr,
                "{}: {}\n\n",
                letter == ':' ? "Missing argument for option" : "Unrecognized option",
                letter == ':' ? "z" : values[::optind - 1]
            );
            fmt::print("{}", log_usage);
            return exit_failed;
        }
    }
    if (::optind >= count) {
        fmt::print("{}", log_usage);
        return exit_failed;
    }
    into.path = values[::optind];
    return std::nullopt;
}

/// The description of a record, or the reason why there is none: its bytes may be damaged.
std::string describe_damaged(const log_record& record) {
    try {
        return describe_transaction(record.transaction);
    } catch (const std::runtime_error& problem) {
        return fmt::format("{}\n", problem.what());
    }
}

bool ask_for_repair() {
    for (std::string answer;;) {
        fmt::print("Would you like to fix it (Yes/No/Abort) ? ");
        std::fflush(stdout);
        if (!(std::cin >> answer)) {
            throw tool_error{exit_failed, "No answer: the standard input has ended."};
        }
        switch (std::toupper(static_cast<unsigned char>(answer.front()))) {
        case 'Y':
            return true;
        case 'N':
            return false;
        case 'A':
            throw tool_error{0, "Recovery aborted."};
        default:
            break;
        }
    }
}

class dump {
public:
    dump(const settings& asked, log_records& from) : asked_(asked), from_(from) {
        if (!asked.is_recovery) {
            return;
        }
        const std::string path = asked.path + ".fixed";
        if (std::filesystem::exists(path)) {
            throw tool_error{
                exit_failed, fmt::format("Recovery file {} already exists or not writable", path)};
        }
        copy_.emplace(path, asked_.path);
    }

    void run() {
        const log_header header = from_.read_header();
        if (!header.is_valid()) {
            const std::string name = std::filesystem::path{asked_.path}.filename();
            throw tool_error{exit_bad_usage, fmt::format("Invalid magic number for {}", name)};
        }
        fmt::print("{}", header.describe());
        if (copy_) {
            copy_->write(header);
        }
        int count = 0;
        for (; auto record = from_.next(); ++count) {
            print(*record);
            if (copy_) {
                copy_->write(*record);
            }
        }
        fmt::print("EOF reached after {} txns.\n", count);
        if (copy_) {
            copy_->finish();
            fmt::print(
                "Recovery file {}.fixed has been written with {} fixed CRC error(s)\n",
                asked_.path,
                repaired_count_
            );
        }
    }

private:
    void print(log_record& record) {
        const std::int64_t checksum = record.computed_checksum();
        const bool is_damaged = record.checksum != checksum;
        if (is_damaged) {
            const bool is_repaired = asked_.is_recovery && asked_.repairs_all;
            fmt::print("CRC {} - {}", is_repaired ? "FIXED" : "ERROR", describe_damaged(record));
            if (is_repaired || (asked_.is_recovery && ask_for_repair())) {
                record.checksum = checksum;
                ++repaired_count_;
            }
        }
        if (!asked_.is_recovery || asked_.is_verbose) {
            fmt::print(
                "{}",
                is_damaged ? describe_damaged(record) : describe_transaction(record.transaction)
            );
        }
    }

    const settings& asked_;
    log_records& from_;
    std::optional<log_copy> copy_;
    int repaired_count_ = 0;
};

/// Tells where zxids are missing between two transactions.
void print_gap(zxid before, zxid next) {
    if (before.value == -1 || next.value == before.value + 1) {
        return;
    }
    const bool is_same_epoch = next.in_epoch() == before.in_epoch();
    if (is_same_epoch || next.counter() != 1) {
        fmt::print(
            "There is {}-epoch gap between {:x} and {:x}\n",
            is_same_epoch ? "intra" : "inter",
            before.value,
            next.value
        );
    }
}

/// @return  true if the copy ends with `end`, and later transactions were left out
bool copy_until(log_records& from, log_copy& to, zxid end) {
    const log_header header = from.read_header();
    if (!header.is_valid()) {
        fmt::print(stderr, "Invalid magic number in txn log file\n");
        return false;
    }
    fmt::print("{}", header.describe());
    to.write(header);
    int count = 0;
    zxid before{-1};
    for (; const auto record = from.next(); ++count) {
        if (record->checksum != record->computed_checksum()) {
            throw std::runtime_error{fmt::format(
                "CRC doesn't match {} vs {}", record->checksum, record->computed_checksum()
            )};
        }
        const zxid at = zxid_of(record->transaction);
        print_gap(before, at);
        if (at > end) {
            if (before != end) {
                fmt::print("This log does not contain zxid {:x}\n", end.value);
                return false;
            }
            fmt::print("Chopping at {:x} new log has {} records\n", end.value, count);
            return true;
        }
        before = at;
        to.write(*record);
    }
    fmt::print("EOF reached after {} txns.\n", count);
    return false;
}

/// As in ZooKeeper, a failure is printed and does not change the exit code.
void chop(const settings& asked, log_records& from, zxid end) {
    try {
        log_copy copy{fmt::format("{}.chopped{}", asked.path, end.value), asked.path};
        if (!copy_until(from, copy, end)) {
            const std::string name = std::filesystem::path{asked.path}.filename();
            throw std::runtime_error{fmt::format("Failed to chop {}", name)};
        }
        copy.finish();
    } catch (const std::runtime_error& problem) {
        fmt::print("Got exception: {}\n", problem.what());
    }
}

void run(const settings& asked) {
    if (::access(asked.path.c_str(), R_OK) != 0) {
        throw tool_error{
            exit_failed, fmt::format("File doesn't exist or not readable: {}", asked.path)};
    }
    const auto source = maintenance::open_source(asked.path);
    if (!source) {
        throw tool_error{exit_failed, fmt::format("{}: {}", asked.path, source.error())};
    }
    log_records records{**source};
    const zxid end{asked.is_chop && asked.end_zxid ? decode_long(*asked.end_zxid) : -1};
    if (end.value < 0) {
        dump{asked, records}.run();
    } else {
        chop(asked, records, end);
    }
}

} // namespace

int run_log_toolkit(int count, char** values) {
    settings asked;
    if (const auto done = parse(count, values, asked)) {
        return *done;
    }
    try {
        run(asked);
    } catch (const tool_error& problem) {
        std::fflush(stdout);
        fmt::print(stderr, "{}\n", problem.what());
        return problem.exit_code;
    }
    return 0;
}

} // namespace conclave::zookeeper_scripts
