/** Transcript formatting for the instance `x`. Ballots are numbers, and proposals are `value@ballot`. */
import { rewrite as rewriteIn } from '../../../shared/machines/testing/transcript.ts';
import type { AcceptorRecord, Proposal } from '../messages.ts';
import type { SingleDecreePaxos } from '../single-decree-paxos.ts';
import { Cluster } from './cluster.ts';

/** Runs a transcript and returns it with the actual output. Comments and blank lines are preserved. */
export const rewrite = (transcript: string): string =>
  rewriteIn(transcript, {
    begin: (options) => new Cluster(options),
    timeout: (cluster, id) => (cluster as Cluster).timeout(id),
    state,
    shown(name, value) {
      if (name === 'accepted') return proposal(value as Proposal | null);
      if (name === '"x"') return record(value as AcceptorRecord);
      return name === 'instance' ? String(value) : undefined;
    },
  });

function state(node: SingleDecreePaxos): string {
  const instance = node.instances.get('x');
  if (instance === undefined) return 'knows nothing';
  const { phase, decided } = instance;
  return `${phase} ${record(instance)} decided ${decided === null ? 'nothing' : JSON.stringify(decided.value)}`;
}

const record = ({ promised, accepted }: AcceptorRecord): string =>
  `promised ${promised} accepted ${proposal(accepted)}`;

const proposal = (of: Proposal | null): string =>
  of === null ? 'nothing' : `${JSON.stringify(of.value)}@${of.ballot}`;
