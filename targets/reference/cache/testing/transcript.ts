/** Transcript formatting for the cache. */
import { rewrite as rewriteIn } from '../../../shared/machines/testing/transcript.ts';
import type { Origin } from '../../../shared/outstanding-requests.ts';
import type { LoggedWrite, Row } from '../messages.ts';
import { Cluster } from './cluster.ts';

/** Runs a transcript and returns it with the actual output. Comments and blank lines are preserved. */
export const rewrite = (transcript: string): string =>
  rewriteIn(transcript, {
    begin: (options) => new Cluster({ ...options, service: 'cache' }),
    timeout: (cluster, id) => cluster.fire(id, 'tick'),
    state: ({ role }) => role,
    shown(name, value) {
      if (name === 'origin') return `${(value as Origin).client}#${(value as Origin).id}`;
      if (name === 'row') return `${JSON.stringify((value as Row).value)}@${(value as Row).version}`;
      if (name === 'entries')
        return (value as readonly LoggedWrite[]).map((each) => `${each.key}=${each.value}`).join();
      return undefined;
    },
  });
