/** A program of the user's own: how its nodes are started, and what the network between them is like. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Random } from '../../harness/random.ts';
import type { ProgramSpec, TestSpec } from '../../harness/spec.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Command } from '../os/node-process.ts';

/**
 * Each node runs in a folder of its own, so that paths are made absolute: that of the program, and arguments that are
 * the names of files. A program without a path that is not here is looked for on the PATH.
 */
export function programCommand({ bin, args }: ProgramSpec): Command {
  const found = (word: string): string => (statSync(word, { throwIfNoEntry: false })?.isFile() ? resolve(word) : word);
  return [bin.includes('/') ? resolve(bin) : found(bin), ...args.map(found)];
}

/** The network that a program's nodes have, by Maelstrom's options. */
export interface ProgramNetwork {
  /** What the next message takes, in nanoseconds. */
  latencyNs(): number;
  /** Whether the next message is lost. */
  loses(): boolean;
}

/** @see https://github.com/jepsen-io/maelstrom/blob/main/src/maelstrom/net.clj `latency-dist` */
export function programNetwork({ options }: TestSpec, random: Random): ProgramNetwork {
  const meanNs = Number(options.latency ?? 0) * nsPerMs;
  const loss = Number(options['p-loss'] ?? 0);
  const chance = (): number => random.uint32() / 2 ** 32;
  const factors: Readonly<Record<string, () => number>> = {
    constant: () => 1,
    uniform: () => 2 * chance(),
    exponential: () => -Math.log(1 - chance()),
  };
  const factor = factors[options['latency-dist'] ?? 'constant'] ?? (() => 1);
  return {
    latencyNs: () => (meanNs === 0 ? 0 : Math.round(meanNs * factor())),
    loses: () => loss > 0 && chance() < loss,
  };
}
