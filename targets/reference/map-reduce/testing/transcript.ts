/** Formats MapReduce's state and messages for transcripts. */
import { rewrite as rewriteIn } from '../../../shared/machines/testing/transcript.ts';
import type { Origin } from '../../../shared/outstanding-requests.ts';
import { attemptsPerIncarnation } from '../master.ts';
import type { Location, LogEntry } from '../messages.ts';
import { Cluster } from './cluster.ts';

/**
 * Formats an attempt number: `3.2` is the second attempt of the master's third incarnation, and `2` that of its first.
 */
function attempt(number: number): string {
  const incarnation = Math.floor(number / attemptsPerIncarnation);
  return `${incarnation > 1 ? `${incarnation}.` : ''}${number % attemptsPerIncarnation}`;
}

/** Runs a transcript's commands and returns it with fresh output. Comments and blank lines are preserved. */
export const rewrite = (transcript: string): string =>
  rewriteIn(transcript, {
    begin: (options) => new Cluster({ ...options, service: 'jobs' }),
    timeout: (cluster, id) => cluster.fire(id, 'tick'),
    state: ({ role, unfinished }) => `${role}, ${unfinished} jobs run`,
    shown(name, value) {
      if (name === 'origin') return `${(value as Origin).client}#${(value as Origin).id}`;
      if (name === 'attempt' || name === 'reader') return attempt(value as number);
      if (name === 'sources') return `[${(value as readonly Location[]).map(location).join(' ')}]`;
      if (name === 'source') return location(value as Location);
      if (name === 'entries') return (value as readonly LogEntry[]).map(entry).join();
      return undefined;
    },
  });

const location = (source: Location): string => `${attempt(source.attempt)}@${source.worker}`;

function entry(logged: LogEntry): string {
  const { type, job } = logged;
  return type === 'committed' ? `${job}/${logged.partition}=${JSON.stringify(logged.output)}` : `${type} ${job}`;
}
