#!/bin/sh
# Compiles the supervisor for the processor that $CC targets. Usage: build.sh OUTPUT [COMPILER FLAGS...]
set -eu
output=$1
shift
sources=$(dirname "$0")
generated=$(mktemp -d)
trap 'rm -rf "$generated"' EXIT
echo '#include <sys/syscall.h>' | ${CC:-cc} -E -dM - > "$generated/macros"
if grep -q __aarch64__ "$generated/macros"; then processor=arm64; else processor=x86-64; fi
sed -n 's/^#define \(__NR_\([a-z0-9_]*\)\) .*/NAME_AND_NUMBER("\2", \1)/p' "$generated/macros" > "$generated/call-names.h"
${CC:-cc} -std=gnu11 -O2 -Wall -Wextra -I "$generated" "$@" -o "$output" \
  "$sources"/*.c "$sources"/checkpoint/*.c "$sources"/container/*.c "$sources/$processor"/*.c
