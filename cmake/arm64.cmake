# Compiles for arm64 on x86-64, with the compiler and the libraries of `scripts/install-dependencies.sh arm64`.

set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
cmake_path(SET CMAKE_CXX_COMPILER NORMALIZE "${CMAKE_CURRENT_LIST_DIR}/../build/arm64-compiler/bin/aarch64-conda-linux-gnu-g++")

cmake_path(SET CMAKE_SYSROOT NORMALIZE "${CMAKE_CURRENT_LIST_DIR}/../build/arm64-root")
if(NOT EXISTS "${CMAKE_SYSROOT}")
    message(FATAL_ERROR "The libraries for arm64 are missing in ${CMAKE_SYSROOT}. Run scripts/install-dependencies.sh arm64")
endif()

# Fused multiplications round differently, so a seed would not give the run of x86-64.
set(CMAKE_CXX_FLAGS_INIT -ffp-contract=off)
# This compiler does not know Debian's folders for each processor, and its libstdc++ is newer than Debian's.
set(arm64_libraries "${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu")
string(APPEND CMAKE_CXX_FLAGS_INIT " -idirafter =/usr/include/aarch64-linux-gnu -B\"${arm64_libraries}\"")
string(APPEND CMAKE_CXX_FLAGS_INIT " -Wl,-rpath-link=\"${arm64_libraries}:${CMAKE_SYSROOT}/lib/aarch64-linux-gnu\"")
string(APPEND CMAKE_CXX_FLAGS_INIT " -static-libstdc++")

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_LIBDIR} "${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu/pkgconfig")
set(ENV{PKG_CONFIG_SYSROOT_DIR} "${CMAKE_SYSROOT}")

set(CMAKE_CROSSCOMPILING_EMULATOR qemu-aarch64 -cpu cortex-a72 -L "${CMAKE_SYSROOT}")
