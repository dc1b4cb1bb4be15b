# The cross compiler and the libraries that deploy/arm64/sysroot has unpacked.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
get_filename_component(CMAKE_SYSROOT ${CMAKE_CURRENT_LIST_DIR}/../../build/sysroot-arm64 ABSOLUTE)
get_filename_component(cross_gcc ${CMAKE_CURRENT_LIST_DIR}/../../build/toolchain-arm64/gcc ABSOLUTE)
set(CMAKE_C_COMPILER ${cross_gcc}/bin/aarch64-conda-linux-gnu-gcc)
set(CMAKE_CXX_COMPILER ${cross_gcc}/bin/aarch64-conda-linux-gnu-g++)
set(CMAKE_CROSSCOMPILING_EMULATOR ${CMAKE_CURRENT_LIST_DIR}/emulate)

# This compiler does not know Debian's directories for a processor. Debian's libstdc++ is older than its own.
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
set(libraries ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu)
set(CMAKE_C_FLAGS_INIT "-idirafter =/usr/include/aarch64-linux-gnu -B${libraries}")
set(CMAKE_CXX_FLAGS_INIT ${CMAKE_C_FLAGS_INIT})
file(GLOB runtime ${cross_gcc}/lib/gcc/aarch64-conda-linux-gnu/*)
set(CMAKE_EXE_LINKER_FLAGS_INIT "-L${runtime} -Wl,-rpath,${runtime} -Wl,-rpath-link,${runtime}:${libraries}")

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${CMAKE_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR} ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu/pkgconfig)
