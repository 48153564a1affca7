/** Formats the store's state and messages for transcripts. */
import { rewrite as rewriteIn } from '../../../shared/machines/testing/transcript.ts';
import type { Edit, FileRecord, LocatedBlock, Messages, Origin, Reading } from '../messages.ts';
import { Cluster } from './cluster.ts';

/** Runs a transcript's commands and returns it with fresh output. Comments and blank lines are preserved. */
export const rewrite = (transcript: string): string =>
  rewriteIn(transcript, {
    begin: (options) => new Cluster({ ...options, service: 'file' }),
    timeout: (cluster, id) => cluster.fire(id, 'tick'),
    state: ({ role }) => role,
    shown(name, value) {
      if (name === 'origin' || name === 'reading') return `${(value as Origin).client}#${(value as Reading).id}`;
      if (name === 'record') return record(value as FileRecord);
      if (name === 'records') return `[${(value as readonly FileRecord[]).map(record).join(' ')}]`;
      if (name === 'pipeline' || name === 'nodes') return `[${value}]`;
      if (name === 'blocks') return `[${(value as readonly AnyBlock[]).map(blockOf).join(' ')}]`;
      if (name === 'entries') return `[${(value as readonly (FileRecord | Edit)[]).map(entry).join(' ')}]`;
      return undefined;
    },
  });

const record = ({ value }: FileRecord): string => JSON.stringify(value);

type AnyBlock = LocatedBlock | Messages['read-blocks']['blocks'][number] | Messages['content']['blocks'][number];

function blockOf(any: AnyBlock): string {
  if ('nodes' in any) return `${any.block}:${any.length ?? 'open'}@${any.nodes}`;
  const [block, what] = any;
  return `${block}:${typeof what === 'object' && what !== null ? `[${what.map(record).join(' ')}]` : (what ?? 'open')}`;
}

/** Formats an entry of a replica's log or of the edit log. */
const entry = (either: FileRecord | Edit): string => {
  if (!('does' in either)) return record(either);
  return either.does === 'add'
    ? `${either.key} gets block ${either.block} on ${either.pipeline}`
    : `block ${either.block} is closed with ${either.length}`;
};
