#!/bin/bash
# Usage: checks.sh CHECK...
# Runs inside the emulated machine, in its copy of the checkout. from-host.js has filled /shared.
set -uo pipefail
checkout=$PWD
export NO_COLOR=1

ftest() { node "$checkout/dist/cli/main.js" "$@"; }

vitest() { node node_modules/vitest/vitest.mjs run --no-file-parallelism "$@"; }

# `expect CODE TEXT COMMAND...` fails unless the command prints the text and exits with the code.
expect() {
  "${@:3}" 2>&1 | tee /tmp/output
  [ "${PIPESTATUS[0]}" = "$1" ] && tr -s ' \n' ' ' < /tmp/output | grep -qF "$2"
}

enter_tutorial() {
  [ -e ~/tutorial ] || { cp -r /shared/tutorial ~ && ln -s "$checkout/node_modules" ~/tutorial; }
  cd ~/tutorial
}

# Makes ten runs with faults twice, and compares their histories, logs, system calls, and bytes. It does so first with a boot
# in each run, and then from two separately made checkpoints.
repeat() {
  local options='"config": "dev/arm64/services/ftest.config.ts", "nodes": 1, "nemesis": ["lose-unfsynced", "pause", "clock", "kill"]'
  node dist/dev/bench/main.js checkpoints 10 "{\"target\": \"$1\", $options, \"bootSeed\": "{null,1}"}" | tee /tmp/output &&
    ! grep -q 'has no checkpoint\|invalid' /tmp/output
}

check_probes() { vitest runtime/sim/linux/{*/*-contract.simulators,{probe-coverage,call-sequences}.native}.test.ts; }
check_programs() { vitest runtime/sim/linux/{program,processes/virtual-machine,files/durability}.simulators.test.ts; }
check_processor() { vitest runtime/sim/linux/arm64.simulators.test.ts; }
check_checkpoints() { vitest runtime/sim/linux/checkpoint/checkpoint.native.test.ts; }
check_old_kernel() { expect 1 'cannot hide the timer register' ftest doctor; }
check_raft() { node dist/dev/bench/hashes.js 1 3 raft | tee /tmp/output && [ "$(< /tmp/output)" = "$(< /shared/raft-hashes)" ]; }
check_races() { enter_tutorial && expect 1 'POST /seats/' ftest races my-app --seed 1; }
check_finding() { enter_tutorial && expect 1 '1 reproduced' ftest replay findings-of-host; }
check_holds() { enter_tutorial && expect 1 'sold twice' ftest my-app --config hold.config.ts --seed 2 --no-report; }
check_stored_run() { enter_tutorial && expect 1 'recorded on x86-64, replayed on arm64' ftest replay run-of-host; }
check_go() { repeat go; }
check_python() { repeat python; }

status=0
for name in "$@"; do
  echo "-- $name on Linux $(uname -r)"
  if ("check_$name"); then echo "passed: $name"; else echo "FAILED: $name" && status=1; fi
done
exit "$status"
