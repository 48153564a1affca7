/** Looks for a request that fails after a race, although it does not after any serial order. */

import type { Reply } from '../../application/http/http-messages.ts';
import type { LaterFailure } from '../model/results.ts';
import type { Probe, ProbeResult } from '../model/trial.ts';
import type { NamedProbe } from './probes.ts';

/** Runs one order and then the probes. Resolves with their results, or with none if the run did not go as planned. */
export type ProbedRun = (probes: readonly Probe[]) => Promise<readonly ProbeResult[]>;

interface Failure extends ProbeResult {
  readonly probe: NamedProbe;
  readonly serialReply?: Reply;
}

const severities = { ok: 0, refused: 1, error: 2 };
const verificationsMax = 2;

async function failuresOf(
  probes: readonly NamedProbe[],
  race: ProbedRun,
  serialOrders: readonly ProbedRun[],
): Promise<readonly Failure[]> {
  const results = await race(probes);
  let failures = results.flatMap((result, i): Failure[] =>
    result.reply.kind === 'ok' ? [] : [{ ...result, probe: probes[i]! }],
  );
  for (const run of serialOrders) {
    if (failures.length === 0) break;
    const serialResults = await run(probes.slice(0, probes.indexOf(failures.at(-1)!.probe) + 1));
    failures = failures.flatMap((failure) => {
      const serial = serialResults[probes.indexOf(failure.probe)];
      const isWorse =
        serial?.address === failure.address && severities[failure.reply.kind] > severities[serial.reply.kind];
      return isWorse ? { serialReply: serial.reply, ...failure } : [];
    });
  }
  return failures;
}

/** An earlier probe may have caused a failure, so each is repeated alone. The failure of another route says the most. */
export async function laterFailureOf(
  probes: readonly NamedProbe[],
  race: ProbedRun,
  serialOrders: readonly ProbedRun[],
): Promise<LaterFailure | undefined> {
  const isRepetition = ({ probe }: Failure): number => Number(probe.request === undefined);
  const failures = (await failuresOf(probes, race, serialOrders)).toSorted((a, b) => isRepetition(a) - isRepetition(b));
  for (const failure of failures.slice(0, verificationsMax)) {
    const [alone] = await failuresOf([failure.probe], race, serialOrders);
    if (alone === undefined) continue;
    const [reply, serialReply] = [alone.reply, alone.serialReply!];
    return { request: alone.probe.name, reply, serialReply };
  }
  return undefined;
}
