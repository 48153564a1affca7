/** Collects the digests of a third-party system's replicas at the end of a run. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import {
  differingDigests,
  differingPositions,
  latestPositionOf,
  type ReplicaDigest,
} from '../../checkers/properties/convergence.ts';
import type { Execution } from '../../harness/results/execution.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { describeError, withTimeout } from '../with-timeout.ts';
import type { SystemNode } from './system-node.ts';

const answerTimeoutMs = 10_000;
const rounds = 3;

export interface DigestSource {
  request(signal: AbortSignal): Promise<readonly ReplicaDigest[]>;
  /** Present if settled replicas must have equal positions. */
  readonly hasSettled?: (() => Promise<boolean>) | undefined;
}

const positionsOf = (digests: readonly ReplicaDigest[]): ReadonlyMap<string, string> =>
  new Map(digests.map((each) => [each.node, latestPositionOf(each)]));

/**
 * Returns digests that agree, or that have differed in every round, because background work such as a compaction can
 * disturb a single round. Replicas answer at different moments, so their positions count only if none has moved between two
 * rounds, and the system had settled in between. Rejects if a request rejects or is too slow.
 */
export async function collectDigests(
  { request, hasSettled }: DigestSource,
  pauseMs = 500,
): Promise<Pick<Execution, 'hasSettledApart'> & { readonly digests: readonly ReplicaDigest[] }> {
  let [differingRounds, apartRounds] = [0, 0];
  let beforeSettled: readonly ReplicaDigest[] = [];
  for (;;) {
    const digests = await withTimeout(answerTimeoutMs, request);
    differingRounds = differingDigests(digests) === undefined ? 0 : differingRounds + 1;
    const isApart = hasSettled !== undefined && differingPositions(digests) !== undefined;
    if (differingRounds === rounds || (differingRounds === 0 && !isApart)) return { digests };
    if (differingRounds === 0 && ++apartRounds === rounds)
      return { digests, hasSettledApart: isDeepStrictEqual(positionsOf(beforeSettled), positionsOf(digests)) };
    await sleep(pauseMs);
    beforeSettled = isApart && (await hasSettled()) ? digests : [];
  }
}

type Absence = NonNullable<Execution['withoutDigest']>[string];

function absenceOf({ up, paused, isRemoved }: SystemNode): Absence | undefined {
  if (!up) return isRemoved ? 'removed' : 'down';
  return paused ? 'paused' : undefined;
}

/** @param replicas The nodes that should have a digest. The target is also asked for those of the other nodes. */
export async function observeDigests(
  system: ServerDefinition,
  nodes: readonly SystemNode[],
  replicas: readonly SystemNode[],
  settled: DigestSource['hasSettled'],
): Promise<Partial<Execution>> {
  if (system.digests === undefined) return {};
  const endpoints = nodes.filter((node) => absenceOf(node) === undefined).map(({ endpoint }) => endpoint);
  const reasonsOf = (missing: readonly SystemNode[], ifRunning: Absence): Record<string, Absence> =>
    Object.fromEntries(missing.map((node) => [node.id, absenceOf(node) ?? ifRunning]));
  if (endpoints.length < 2) return { withoutDigest: reasonsOf(replicas, 'alone') };
  try {
    const collected = await collectDigests({
      request: (signal) => system.digests!(endpoints, signal),
      hasSettled: system.equalPositions ? settled : undefined,
    });
    const missing = replicas.filter(({ id }) => !collected.digests.some(({ node }) => node === id));
    return { ...collected, withoutDigest: reasonsOf(missing, 'omitted') };
  } catch (error) {
    const remarks = [`The replicas' digests were not compared: ${describeError(error)}.`];
    return { remarks, withoutDigest: reasonsOf(replicas, 'failed') };
  }
}
