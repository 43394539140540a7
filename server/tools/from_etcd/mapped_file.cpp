#include "server/tools/from_etcd/mapped_file.hpp"

#include "server/tools/from_etcd/refusal.hpp"

#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

namespace conclave::migration {

mapped_file::mapped_file(const std::filesystem::path& path)
    : file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
    const off_t size = file_.is_open() ? ::lseek(file_.get(), 0, SEEK_END) : -1;
    if (size < 0) {
        refuse("cannot read {}: {}", path.string(), std::strerror(errno));
    }
    if (::flock(file_.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        refuse(
            "{} is locked by a running etcd: stop it first, or copy it while it runs with "
            "conclaved mirror",
            path.string()
        );
    }
    size_ = static_cast<std::size_t>(size);
    if (size_ != 0) {
        memory_ = ::mmap(nullptr, size_, PROT_READ, MAP_SHARED, file_.get(), 0);
    }
    if (memory_ == MAP_FAILED) {
        refuse("cannot map {} into memory: {}", path.string(), std::strerror(errno));
    }
}

mapped_file::~mapped_file() {
    if (memory_ != nullptr) {
        ::munmap(memory_, size_);
    }
}

bytes beginning_of(const std::filesystem::path& path) {
    constexpr std::streamsize size = 64;
    std::error_code failed;
    if (!std::filesystem::is_regular_file(path, failed)) {
        return {};
    }
    bytes beginning(size, '\0');
    std::ifstream file{path, std::ios::binary};
    file.read(beginning.data(), size);
    beginning.resize(static_cast<std::size_t>(file.gcount()));
    return beginning;
}

} // namespace conclave::migration
