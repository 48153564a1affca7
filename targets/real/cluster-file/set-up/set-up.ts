/** The start of every run: the joins, and then a check of the request lines without faults. */
import { setTimeout as sleep } from 'node:timers/promises';
import { checkAddresses } from '../check-requests.ts';
import { ReplyReader } from '../replies/reply-reader.ts';
import type { Requests } from '../requests.ts';
import { textPattern } from '../text-pattern.ts';
import { Exchanges, patiently } from './exchanges.ts';
import { formCluster } from './form-cluster.ts';
import { checkQueue } from './queue-check.ts';
import { RegisterCheck } from './register-check.ts';

const firstLagMs = 100;
const lagMsMax = 12_000;
/** The pauses between checks while a node neither serves nor replicates. */
const joinPausesMs = [500, 1500, 4000, 8000, 16_000];

/** Returns a reader that knows only what the settings declare. Throws a SpecError for a malformed pattern. */
export function newReader({ settings: { ok, missing, refusal }, source }: Requests): ReplyReader {
  const isAmbiguous = missing === 'ambiguous';
  const reader = new ReplyReader({
    write: ok === undefined ? undefined : source.at('ok', () => textPattern(ok)),
    refusal: refusal === undefined ? undefined : source.at('refusal', () => textPattern(refusal)),
    missing: missing === undefined || isAmbiguous ? undefined : source.at('missing', () => textPattern(missing)),
  });
  reader.isMissingAmbiguous = isAmbiguous;
  return reader;
}

/** Returns a reader that has learned the cluster's replies. Rejects with a SetUpFailed. */
export async function setUpCluster(requests: Requests): Promise<ReplyReader> {
  checkAddresses(requests);
  const exchanges = new Exchanges(requests);
  try {
    exchanges.forming = await formCluster(exchanges);
    let reader = await learnReplies(exchanges);
    // A node may reply differently once it has joined. If it never does, the run reports that.
    for (const pauseMs of joinPausesMs) {
      if (!hasDataLines(requests) || exchanges.participation.isComplete) break;
      await sleep(pauseMs);
      reader = await learnReplies(exchanges);
    }
    return reader;
  } finally {
    exchanges.close();
  }
}

const hasDataLines = ({ settings }: Requests): boolean => (settings.write ?? settings.enqueue) !== undefined;

function learnReplies(exchanges: Exchanges): Promise<ReplyReader> {
  const { write, enqueue } = exchanges.requests.settings;
  const startMs = performance.now();
  return patiently(async () => {
    // Later attempts wait longer for a write to appear, because some systems replicate only now and then.
    const lagMs = Math.min(lagMsMax, firstLagMs + (performance.now() - startMs) / 2);
    const reader = newReader(exchanges.requests);
    if (write !== undefined) await new RegisterCheck(exchanges, reader, lagMs).run();
    if (enqueue !== undefined) await checkQueue(exchanges, reader, lagMs);
    return reader;
  });
}
