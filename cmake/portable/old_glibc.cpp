/// Lets Debian's static libraries run with glibc 2.34 and on other distributions. The linker sends
/// their calls of a function NAME to __wrap_NAME.
#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <dlfcn.h>
#include <link.h>
#include <span>
#include <unistd.h>

namespace {

struct object_search {
    std::uintptr_t address = 0;
    void* unwind_table = nullptr;
};

int look_at_object(dl_phdr_info* object, std::size_t, void* data) {
    object_search& search = *static_cast<object_search*>(data);
    bool has_address = false;
    std::uintptr_t table = 0;
    for (const ElfW(Phdr) & each : std::span{object->dlpi_phdr, object->dlpi_phnum}) {
        const std::uintptr_t begin = object->dlpi_addr + each.p_vaddr;
        has_address |= each.p_type == PT_LOAD && search.address - begin < each.p_memsz;
        table = each.p_type == PT_GNU_EH_FRAME ? begin : table;
    }
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers
    search.unwind_table = has_address ? reinterpret_cast<void*>(table) : nullptr;
    return has_address ? 1 : 0;
}

} // namespace

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming)
extern "C" {

/// Since glibc 2.35. The unwinder of libgcc calls it, and reads only the table of the result.
int __wrap__dl_find_object(void* address, dl_find_object* found) {
    object_search search{reinterpret_cast<std::uintptr_t>(address)};
    const bool is_found = ::dl_iterate_phdr(&look_at_object, &search) != 0;
    *found = {};
    found->dlfo_eh_frame = search.unwind_table;
    return is_found ? 0 : -1;
}

/// Since glibc 2.36. libcrypt calls it for salts.
void __wrap_arc4random_buf(void* into, std::size_t size) {
    constexpr std::size_t portion_max = 256; // of getentropy
    for (std::size_t done = 0; done < size; done += portion_max) {
        if (::getentropy(static_cast<char*>(into) + done, std::min(portion_max, size - done)) !=
            0) {
            std::abort(); // as glibc does: a predictable secret would be worse
        }
    }
}

/// Since glibc 2.36. std::random_device calls it.
std::uint32_t __wrap_arc4random() {
    std::uint32_t drawn = 0;
    __wrap_arc4random_buf(&drawn, sizeof drawn);
    return drawn;
}

/// Debian's OpenSSL looks for the authorities of the system only in /usr/lib/ssl.
const char* __wrap_X509_get_default_cert_file() {
    constexpr std::array files{
        "/etc/ssl/certs/ca-certificates.crt",
        "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/ssl/ca-bundle.pem",
        "/etc/ssl/cert.pem"};
    for (const char* const each : files) {
        if (::access(each, R_OK) == 0) {
            return each;
        }
    }
    return files.front();
}
}
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)
