#include "server/daemon/process_memory.hpp"

#include <cstddef>
#include <cstdint>
#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

/// Settings of jemalloc, which reads them before `main` (docs/decisions/0008). A thread of the
/// allocator returns memory that has been free for a few seconds, so also when the server is idle:
/// a checkpoint uses many pages, which nothing needs until the next one.
extern "C" const char* const malloc_conf;
const char* const malloc_conf =
    "background_thread:true,max_background_threads:1,dirty_decay_ms:3000,muzzy_decay_ms:0,"
    "oversize_threshold:268435456";

/// Null in a build with another allocator.
extern "C" [[gnu::weak]] int
mallctl(const char* name, void* old_value, std::size_t* old_size, void* value, std::size_t size);

namespace conclave {

namespace {

/// Releases code, constants and the tables of the loader. They are never written to, so the kernel
/// can read them from their files again.
int release_code_of(dl_phdr_info* object, std::size_t, void*) {
    const auto page = static_cast<std::uintptr_t>(::getpagesize());
    for (std::size_t index = 0; index < object->dlpi_phnum; ++index) {
        const ElfW(Phdr)& part = object->dlpi_phdr[index];
        if (part.p_type != PT_LOAD || (part.p_flags & PF_W) != 0) {
            continue;
        }
        const std::uintptr_t begin = object->dlpi_addr + part.p_vaddr;
        const std::uintptr_t first = begin - begin % page;
        // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader tells addresses as numbers
        ::madvise(reinterpret_cast<void*>(first), begin + part.p_memsz - first, MADV_DONTNEED);
    }
    return 0;
}

} // namespace

/// jemalloc makes its first arena, that of the core thread, before it applies the setting.
void reuse_large_blocks() {
    std::size_t threshold = 0;
    std::size_t size = sizeof threshold;
    if (mallctl != nullptr &&
        mallctl("opt.oversize_threshold", &threshold, &size, nullptr, 0) == 0) {
        mallctl("arena.0.oversize_threshold", nullptr, nullptr, &threshold, size);
    }
}

void release_code_pages() {
    ::dl_iterate_phdr(&release_code_of, nullptr);
}

} // namespace conclave
