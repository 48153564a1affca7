/** The command and the network model for a user's Maelstrom program. */

import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { specOptions } from '../../harness/options/spec-options.ts';
import type { ProgramSpec, TestSpec } from '../../harness/spec/spec.ts';
import type { Random } from '../../harness/support/random.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Command } from '../os/node-process.ts';

/**
 * Returns the command that starts a program. Each node runs in its own folder, so the program's path and any arguments
 * that name files are made absolute. A bare name that is not a local file is looked up on PATH.
 */
export function programCommand({ bin, args }: ProgramSpec): Command {
  const resolveIfFile = (word: string): string =>
    statSync(word, { throwIfNoEntry: false })?.isFile() ? resolve(word) : word;
  return [bin.includes('/') ? resolve(bin) : resolveIfFile(bin), ...args.map(resolveIfFile)];
}

/** The latency and loss between a program's nodes, as set by Maelstrom's options. */
export interface ProgramNetwork {
  /** Returns the latency of the next message. */
  latencyNs(): number;
  /** Whether the next message is lost. */
  loses(): boolean;
}

/** @see https://github.com/jepsen-io/maelstrom/blob/main/src/maelstrom/net.clj `latency-dist` */
export function programNetwork(spec: TestSpec, random: Random): ProgramNetwork {
  const { latencyMs = 0, latencyDist = 'constant', pLoss: loss = 0 } = specOptions(spec);
  const meanNs = latencyMs * nsPerMs;
  const chance = (): number => random.uint32() / 2 ** 32;
  const factors = {
    constant: () => 1,
    uniform: () => 2 * chance(),
    exponential: () => -Math.log(1 - chance()),
  };
  const factor = factors[latencyDist];
  return {
    latencyNs: () => (meanNs === 0 ? 0 : Math.round(meanNs * factor())),
    loses: () => loss > 0 && chance() < loss,
  };
}
