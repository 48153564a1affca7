/** Transcript formatting for primary-backup. */
import { rewrite as rewriteIn } from '../../../shared/machines/testing/transcript.ts';
import type { LogEntry } from '../../../shared/replicated-log/entry-log.ts';
import type { Registration, Snapshot, View } from '../messages.ts';
import type { PrimaryBackup } from '../primary-backup.ts';
import { Cluster } from './cluster.ts';

/** Runs a transcript and returns it with the actual output. Comments and blank lines are preserved. */
export const rewrite = (transcript: string): string =>
  rewriteIn(transcript, {
    begin: (options) => new Cluster(options),
    timeout: (cluster, id) => (cluster as Cluster).timeout(id),
    state,
    shown(name, value) {
      if (name === 'entries') return `[${(value as readonly LogEntry[]).map(entry).join(' ')}]`;
      if (name === 'snapshot') return `${(value as Snapshot).index}@${(value as Snapshot).term}`;
      if (name === 'view') return viewText(value as View);
      if (name !== 'view-service') return undefined;
      const { promised, promisedTo, view, term } = value as Registration;
      return `promised ${promised} to ${promisedTo}, view ${viewText(view)}, term ${term}`;
    },
  });

/** Formats a view as its number, primary, and backups: `4[n2 n1 n3]`. */
const viewText = ({ number, primary, backups }: View): string =>
  `${number}[${[primary ?? 'nobody', ...backups].join(' ')}]`;

function state(node: PrimaryBackup): string {
  const { role, term, view, commitIndex, firstIndex, lastIndex } = node;
  const terms = Array.from({ length: lastIndex - firstIndex + 1 }, (_, i) => node.termAt(firstIndex + i));
  return `${role} term ${term} view ${viewText(view)} commit ${commitIndex} terms from ${firstIndex}: [${terms.join(' ')}]`;
}

/** Formats an entry as `term:client#id`. */
const entry = ({ term, command }: LogEntry): string =>
  command === null ? `${term}:no-op` : `${term}:${command.client}#${command.id}`;
