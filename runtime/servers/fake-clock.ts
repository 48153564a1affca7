/**
 * Fakes a third-party node's clock with libfaketime. The library is preloaded into the node's programs and reads the
 * wall clock's offset and rate from a file on every call. Monotonic clocks are unaffected.
 *
 * This works only for programs that get the time from glibc. Go programs call the kernel directly, and musl programs
 * cannot load the library. Programs that use jemalloc, such as Redis, fail to start, because jemalloc reads the time
 * before libfaketime (0.9.10) is initialized.
 */

import { join } from 'node:path';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { type ClockChange, NodeClock } from '../host/clock.ts';
import { faketimePackage, findLibfaketime } from '../installed.ts';
import { withRetries } from '../interruption.ts';

/** The folder in which the node sees the settings file. */
export const clockFolder = '/ftest-clock';
export const settingFile = 'setting';

/** Long enough for any setting. */
const settingLength = 60;

/** Returns the file's content. Its length is fixed so that a single write replaces it completely. */
export const settingText = (setting: string): string => `${setting.padEnd(settingLength)}\n`;

export const neutralSetting = '+0 x1';

const million = 1_000_000;

/** The check is retried because a program that has just started may still be loading its libraries. */
const loadAttempts = 20;
const loadPauseMs = 50;

/** The tolerance for verification, since the machine's clock may be adjusted during the measurement. */
const toleranceMs = 50;

/** Adds the variables that make a node's programs use the fake clock. */
export function clockEnvironment(
  library: string,
  environment: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const { LD_PRELOAD: otherLibraries } = environment;
  return {
    ...environment,
    // libfaketime parses numbers in the program's locale. With a decimal comma, it would read 1.05 as 1.
    LC_ALL: 'C.UTF-8',
    LD_PRELOAD: otherLibraries === undefined ? library : `${library}:${otherLibraries}`,
    FAKETIME_TIMESTAMP_FILE: join(clockFolder, settingFile),
    FAKETIME_NO_CACHE: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    NO_FAKE_STAT: '1',
  };
}

/** The operations needed to verify a program's clock. */
export interface ClockedProgram {
  /** The name to use in messages. */
  readonly name: string;
  isRunning(): Promise<boolean>;
  /** Returns false only if the program is known to be running without the library. */
  hasLibrary(): Promise<boolean>;
  /** Returns the output of `date +%s.%N` under the same fake clock, including any error output. */
  date(): Promise<string>;
}

/** Returns the path of libfaketime. Throws a RuntimeFailed if it is not installed. */
export function requireLibfaketime(): string {
  const library = findLibfaketime();
  if (library !== undefined) return library;
  throw new RuntimeFailed(`clock faults on third-party systems need libfaketime: apt-get install ${faketimePackage}`);
}

export class FakeClock {
  readonly #write: (setting: string) => Promise<void>;
  /** The intended clock, which must persist across restarts. */
  readonly #clock = new NodeClock();
  /** The program's start as Unix time. libfaketime applies the drift from then on. */
  #startedMs = Date.now();

  /** @param write Replaces the setting in the file. */
  constructor(write: (setting: string) => Promise<void>) {
    this.#write = write;
  }

  /** Applies a fault. A drift also changes the rate of the programs' timed waits. */
  async change(change: ClockChange): Promise<void> {
    if (change.f === 'strobe') throw new Error('libfaketime does not support strobe');
    this.#clock.change(change);
    await this.#save();
  }

  /** Records the start time of an incarnation. Must be called just before the start and again after it. */
  async started(atMs: number): Promise<void> {
    this.#startedMs = atMs;
    await this.#save();
  }

  /**
   * Rejects with a RuntimeFailed if the program's clock differs from the setting or the library is not loaded. Resolves
   * if the program has exited. A paused program cannot be verified.
   */
  async verify(program: ClockedProgram): Promise<void> {
    try {
      await this.#checkClock(program);
    } catch (error) {
      if (await program.isRunning()) throw error;
    }
  }

  async #checkClock(program: ClockedProgram): Promise<void> {
    const { name } = program;
    await withRetries(loadAttempts, loadPauseMs, async () => {
      if (await program.hasLibrary()) return;
      throw new RuntimeFailed(
        `cannot fake the clock of ${name}: its program has not loaded libfaketime, which needs a dynamically linked program that is not privileged`,
      );
    });
    const before = Date.now();
    const offsetMs = this.#offsetMs();
    const output = (await program.date()).trim();
    const after = Date.now();
    if (!/^\d+\.\d+$/.test(output)) {
      throw new RuntimeFailed(
        `cannot fake the clock of ${name}: this machine's date does not run there with libfaketime (${output})`,
      );
    }
    const observedMs = Number(output) * 1000;
    if (observedMs >= before + offsetMs - toleranceMs && observedMs <= after + offsetMs + toleranceMs) return;
    throw new RuntimeFailed(
      `the clock of ${name} should be ${Math.round(offsetMs)} ms ahead, but is ${Math.round(observedMs - after)} ms ahead`,
    );
  }

  async #save(): Promise<void> {
    const rate = (1 + this.#clock.driftPpm / million).toFixed(6);
    const offset = (this.#offsetMs() / 1000).toFixed(6);
    await this.#write(`${offset.startsWith('-') ? '' : '+'}${offset} x${rate}`);
  }

  /**
   * Returns the offset that libfaketime expects: the skew extrapolated back to the program's start at the current
   * drift.
   */
  #offsetMs(): number {
    return this.#clock.skewMs() - ((Date.now() - this.#startedMs) * this.#clock.driftPpm) / million;
  }
}
