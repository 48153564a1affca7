/** Formats each broker's view of partition 0 for transcripts. */
import { rewrite as rewriteIn } from '../../../shared/machines/testing/transcript.ts';
import type { Entry } from '../../raft/messages.ts';
import { fetchesPerIncarnation } from '../follower.ts';
import type { LogBroker } from '../log-broker.ts';
import type { Fetched, FetchPosition, Record } from '../messages.ts';
import { Cluster } from './cluster.ts';

/** Runs a transcript's commands and returns it with fresh output. Comments and blank lines are preserved. */
export const rewrite = (transcript: string): string =>
  rewriteIn(transcript, {
    begin: (options) => new Cluster(options),
    timeout: (cluster, id) => (cluster as Cluster).timeout(id),
    state,
    shown(name, value) {
      if (name === 'positions') return `[${(value as readonly FetchPosition[]).map(position).join(' ')}]`;
      if (name === 'partitions') return `[${(value as readonly Fetched[]).map(fetched).join(' ')}]`;
      if (name === 'record') return record(value as Record);
      if (name === 'entries') return `[${(value as readonly (Record | Entry)[]).map(entry).join(' ')}]`;
      // Strip the incarnation from fetch ids.
      if (name === 'id' && typeof value === 'number') return `${value % fetchesPerIncarnation}`;
      return undefined;
    },
  });

function state(broker: LogBroker): string {
  const replica = broker.replicas[0];
  const { isr, elr, leader, leaderEpoch } = broker.metadata.partition(0);
  const known = `knows ${leader} to lead epoch ${leaderEpoch} with [${isr}]${elr.length > 0 ? ` or [${elr}]` : ''}`;
  if (replica === undefined) return known;
  return `has [${replica.from(0, 100).map(record).join(' ')}], ${replica.highWatermark} committed, ${known}`;
}

/** Formats a record as `value@epoch`. */
const record = ({ value, epoch }: Record): string => (epoch === undefined ? `${value}` : `${value}@${epoch}`);

/** Formats an entry of a partition's log or of the metadata log. */
const entry = (either: Record | Entry): string =>
  'producer' in either ? record(either) : (either.command?.request.type ?? 'no-op');

const position = ({ offset, lastEpoch, leaderEpoch }: FetchPosition): string =>
  `offset ${offset} after epoch ${lastEpoch}, in epoch ${leaderEpoch}`;

const fetched = ({ records, highWatermark, diverging }: Fetched): string =>
  diverging === null
    ? `[${records.map(record).join(' ')}], ${highWatermark} committed`
    : `no more of epoch ${diverging.epoch} than to offset ${diverging.endOffset}`;
