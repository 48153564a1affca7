/** Formats the lock service for transcripts. The log appears as in Multi-Paxos, with each command summarized. */
import { rewrite as rewriteIn } from '../../../shared/machines/testing/transcript.ts';
import type { Command } from '../../../shared/replicated-log/sessions.ts';
import type { PValue } from '../../paxos/messages.ts';
import type { LockService } from '../lock-service.ts';
import { Cluster } from './cluster.ts';

/** Runs a transcript's commands and returns it with fresh output. Comments and blank lines are preserved. */
export const rewrite = (transcript: string): string =>
  rewriteIn(transcript, {
    begin: (options) => new Cluster(options),
    timeout: (cluster, id) => (cluster as Cluster).timeout(id),
    state,
    shown(name, value) {
      if (name === 'command') return asked(value as Command);
      return Array.isArray(value) ? `[${(value as readonly PValue[]).map(proposal).join(' ')}]` : undefined;
    },
  });

function state({ role, sessions, locks }: LockService): string {
  const held = [...locks].map(([key, { node, sequencer }]) => `${key} by ${node} with ${sequencer}`);
  return `${role} sessions of ${[...sessions.keys()].join(' ')} locks: [${held.join(' ')}]`;
}

const proposal = ({ ballot, slot, command }: PValue): string =>
  `${slot}@${ballot}:${command === null ? 'no-op' : asked(command)}`;

/** Summarizes a command, such as `end-session n2` or `write x 1`. */
function asked({ request }: Command): string {
  const { type, key, value, node } = request;
  return [type, ...(type.endsWith('session') ? [node] : [key, value])].filter((word) => word !== undefined).join(' ');
}
