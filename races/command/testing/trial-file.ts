/** The file with the recorded trials of one test. It is JSON, compressed with Brotli, because trials mostly repeat each other. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import { specOptions, withOptions } from '../../../harness/options/spec-options.ts';
import type { Results } from '../../../harness/results/results.ts';
import type { WorkerReply } from '../../../harness/run/worker-pool.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';

/** The outcome of each trial, by its `keyOf`. */
export type RecordedTrials = Record<string, WorkerReply<Results>>;

const root = fileURLToPath(new URL('../../..', import.meta.url));

/** Returns JSON without the paths of this machine. Functions appear as their code, without its layout. */
function portableJsonOf(value: unknown): string {
  return JSON.stringify(value, (_, each) => (typeof each === 'function' ? String(each).replace(/\s+/g, '') : each))
    .replaceAll(root, '/project/')
    .replaceAll(`${tmpdir()}/ftest-`, '/tmp/ftest-')
    .replace(/(\/tmp\/ftest-[a-z]+)-\w{6}\b/g, '$1');
}

export const digestOf = (value: unknown): string =>
  createHash('sha256').update(portableJsonOf(value)).digest('base64url').slice(0, 12);

/**
 * Seeds count from that of the search, because `replay` chooses one at random.
 *
 * @param inputs The digest of everything that decides the outcome, but is not in the spec.
 */
export function keyOf(spec: TestSpec, inputs: string): string {
  const { target, roles, options } = withOptions(spec, { bootSeed: undefined });
  const { testSeed, ...trial } = spec.trial!;
  const offsets = [spec.seed, specOptions(spec).bootSeed].map((seed) =>
    seed === undefined ? null : (seed - testSeed) >>> 0,
  );
  return digestOf([inputs, target, roles, options, offsets, trial]);
}

/** Returns the parts of an outcome that a search reads, as they will come back from the file. */
export function asRecorded(reply: WorkerReply<Results>): WorkerReply<Results> {
  if ('error' in reply) return JSON.parse(portableJsonOf(reply));
  const { trial, checkers, warnings, cost } = reply.answer;
  return JSON.parse(portableJsonOf({ answer: { trial, checkers, warnings, cost } }));
}

export interface Recording {
  readonly trials: RecordedTrials;
  /** The hash of the trial runtime that produced the trials. */
  readonly runtimeHash: string | undefined;
}

/** Returns undefined if the file is missing. */
export function readRecording(path: string): Recording | undefined {
  if (!existsSync(path)) return undefined;
  const { runtimeHash, ...trials } = JSON.parse(brotliDecompressSync(readFileSync(path)).toString());
  return { trials, runtimeHash };
}

export function writeRecording(path: string, { trials, runtimeHash }: Recording): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, brotliCompressSync(JSON.stringify({ runtimeHash, ...trials })));
}
