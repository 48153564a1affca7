#!/bin/sh
# Compiles the supervisor. Usage: build.sh OUTPUT [COMPILER FLAGS...]
set -eu
output=$1
shift
generated=$(mktemp -d)
trap 'rm -rf "$generated"' EXIT
echo '#include <sys/syscall.h>' | ${CC:-cc} -E -dM - |
  sed -n 's/^#define __NR_\([a-z0-9_]*\) \([0-9]*\)$/"\1 \2\\n"/p' > "$generated/call-names.h"
${CC:-cc} -std=gnu11 -O2 -Wall -Wextra -I "$generated" "$@" -o "$output" "$(dirname "$0")"/*.c "$(dirname "$0")"/checkpoint/*.c
