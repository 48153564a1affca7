/** Installs the simulated APIs in this thread. Code outside a simulation keeps getting the real ones. */

import { syncBuiltinESMExports } from 'node:module';
import process from 'node:process';
import { runInThisContext } from 'node:vm';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { installClientFiles } from './apis/client-files.ts';
import { installClocks } from './apis/clocks.ts';
import { installDns } from './apis/dns.ts';
import { installMachineFacts } from './apis/machine-facts.ts';
import { installMessageChannel } from './apis/message-channel.ts';
import { installPerformanceEntries } from './apis/performance-entries.ts';
import { installRandomness } from './apis/randomness.ts';
import { installRefusals } from './apis/refusals.ts';
import { installSubscriptions } from './apis/subscriptions.ts';
import { installThreadPool } from './apis/thread-pool.ts';
import { installTrust } from './apis/trust.ts';
import { installWeakReferences } from './apis/weak-references.ts';
import { installWebStorage } from './apis/web-storage.ts';
import { nodeSupportOf, supportedReleasesAdvice } from './node-support.ts';
import { installErrorRouting } from './private/async-resources.ts';
import { installChildProcess } from './private/child-process.ts';
import { installFetch } from './private/fetch.ts';
import { installHttp } from './private/http.ts';
import { installLeanHttp } from './private/lean-http.ts';
import { installTcp } from './private/tcp.ts';
import { installTimers } from './private/timers.ts';
import { installUdp } from './private/udp.ts';
import { installZlib } from './private/zlib.ts';
import { installProcess } from './programs/process.ts';
import { installGlobalCopies } from './programs/shared-objects.ts';

/** Each of these throws if a function or a field that it relies on is missing. */
const installers = [
  installTimers,
  installErrorRouting,
  installClocks,
  installPerformanceEntries,
  installRandomness,
  installThreadPool,
  installWeakReferences,
  installWebStorage,
  installZlib,
  installDns,
  installTcp,
  installTrust,
  installUdp,
  installHttp,
  installLeanHttp,
  installFetch,
  installMachineFacts,
  installMessageChannel,
  installSubscriptions,
  installChildProcess,
  installRefusals,
  installClientFiles,
  installProcess,
  installGlobalCopies,
];

/** `runInThisContext` always means Node's main context. */
const isSandboxed = runInThisContext('Object') !== Object;

let installResult: { readonly error?: SpecError } | undefined;

/** Throws a SpecError if this version of Node is not supported, or if a start-up check fails. */
export function install(): void {
  const support = nodeSupportOf();
  if (support.status === 'unsupported') throw SpecError.unavailable(support.message);
  if (isSandboxed) {
    throw SpecError.unavailable(
      "the simulator cannot run in a test runner's sandbox. In Jest, use scenarioTest or faultTest from 'ftest/jest', or name the target of a config file",
    );
  }
  try {
    if (installResult === undefined) for (const installer of [...installers, syncBuiltinESMExports]) installer();
    installResult ??= {};
  } catch (error) {
    const message = `the simulator cannot run programs on Node ${process.versions.node}, because a start-up check failed (${(error as Error).message}): ${supportedReleasesAdvice}`;
    installResult = { error: SpecError.unavailable(message) };
  }
  if (installResult.error !== undefined) throw installResult.error;
}
