#!/usr/bin/env bash
# For scripts that pack the program $binary, which may be a cross build. Sourcing this file sets:
#   machine       the program's processor, as `uname -m` names it
#   tool_prefix   what precedes `strip`
#   c_compiler    the command that compiles C for it
#   sysroot       what precedes the paths of its libraries
#   emulator      the words that precede its command line
#   compiler_runtime, system_library      patterns for the lines of list_libraries
# shellcheck disable=SC2034
machine=$(uname -m) tool_prefix='' c_compiler=(gcc) sysroot='' emulator=()
compiler_runtime='/lib(stdc\+\+|gcc_s|atomic)\.so[.0-9]*$'
system_library='^(/usr)?/lib(64|/[^/]*-linux-gnu)?/[^/]*$'
if [ "$machine" != aarch64 ] && [[ $(LC_ALL=C readelf --file-header "${binary:?}") = *AArch64* ]]; then
  repository=$(realpath "${BASH_SOURCE[0]%/*}/../..")
  "$repository/deploy/arm64/sysroot" >&2
  machine=aarch64 tool_prefix=$repository/build/toolchain-arm64/gcc/bin/aarch64-conda-linux-gnu-
  sysroot=$(realpath "$repository/build/sysroot-arm64")
  c_compiler=("${tool_prefix}gcc")
  emulator=("$repository/deploy/arm64/emulate")
fi

# Prints the path of each library that the program loads, or its name if it is missing.
list_libraries() {
  if [ "$sysroot" ]; then QEMU_SET_ENV=LD_TRACE_LOADED_OBJECTS=1 "${emulator[@]}" "$binary"; else ldd "$binary"; fi |
    sed -nE 's/^\s*(\S+) => not found$/\1/p; s/^\s*(\S+ => )?(\/.*) \(0x\w+\)$/\2/p'
}
