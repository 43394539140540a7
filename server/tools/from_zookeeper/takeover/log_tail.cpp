#include "server/tools/from_zookeeper/takeover/log_tail.hpp"

#include "server/system/sockets/sockets.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <unistd.h>

namespace conclave::takeover {

namespace {

constexpr std::uint64_t log_header_size = 16;

/// Presents a log file without its first transactions.
class shortened_log final : public maintenance::octet_source {
public:
    shortened_log(const std::string& path, std::uint64_t skipped)
        : file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC))
        , open_error_(errno)
        , skipped_(skipped) {}

    result<std::size_t, std::string> read(std::span<char> into) override {
        const bool is_header = offset_ < log_header_size;
        const ssize_t count = ::pread(
            file_.get(),
            into.data(),
            is_header ? std::min(into.size(), log_header_size - offset_) : into.size(),
            static_cast<off_t>(offset_ + (is_header ? 0 : skipped_))
        );
        if (count < 0) {
            return unexpected{
                std::generic_category().message(file_.is_open() ? errno : open_error_)};
        }
        offset_ += static_cast<std::uint64_t>(count);
        return static_cast<std::size_t>(count);
    }

private:
    fence::descriptor file_;
    int open_error_;
    std::uint64_t skipped_;
    std::uint64_t offset_ = 0;
};

} // namespace

maintenance::zookeeper_listing list_files(const maintenance::data_place& of) {
    auto files = maintenance::list_zookeeper_files(of.data_directory, of.log_directory);
    if (!files.problem.empty()) {
        refuse("{}. Name the dataDir or the zoo.cfg of a ZooKeeper server", files.problem);
    }
    return files;
}

/// The kernel grants a read lease only on a file that no process has open for writing.
std::optional<bool> is_log_in_use(const maintenance::zookeeper_listing& files) {
    if (files.logs.empty()) {
        return false;
    }
    const fence::descriptor file{::open(files.logs.back().path.c_str(), O_RDONLY | O_CLOEXEC)};
    ::fcntl(file.get(), F_SETSIG, SIGURG); // unlike SIGIO, it does not end the process
    if (::fcntl(file.get(), F_SETLEASE, F_RDLCK) == 0) {
        return false;
    }
    return errno == EAGAIN ? std::optional{true} : std::nullopt;
}

/// ZooKeeper completes a file before it creates the next, so all but the last listed are final.
result<void, std::string> log_tail::read(maintenance::zookeeper_log_visitor visit) {
    const std::vector<maintenance::named_file> logs = list_files(place_).logs;
    auto next =
        std::find_if(logs.begin(), logs.end(), [&](const auto& each) { return each.at > file_; });
    bool continues = true;
    for (next -= next == logs.begin() ? 0 : 1; continues && next != logs.end(); ++next) {
        if (std::exchange(file_, next->at) != next->at) {
            skipped_ = 0;
        }
        shortened_log file{next->path, skipped_};
        const auto end = read_zookeeper_log(file, [&](const auto& transaction, auto digest) {
            return continues = visit(transaction, digest);
        });
        if (!end) {
            return unexpected{fmt::format("cannot read {}: {}", next->path, end.error())};
        }
        skipped_ += std::max(end->offset, log_header_size) - log_header_size;
    }
    return {};
}

} // namespace conclave::takeover
