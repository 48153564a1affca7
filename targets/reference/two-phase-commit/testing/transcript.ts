/** Transcript formatting for two-phase commit. Shows each node's committed values and uncertain transactions. */
import { rewrite as rewriteIn } from '../../../shared/machines/testing/transcript.ts';
import type { TwoPhaseCommit } from '../two-phase-commit.ts';
import { Cluster } from './cluster.ts';

/** Runs a transcript and returns it with the actual output. Comments and blank lines are preserved. */
export const rewrite = (transcript: string): string =>
  rewriteIn(transcript, {
    begin: (options) => new Cluster(options),
    // There is no election timeout, so advance by half a second.
    timeout: (cluster, id) => (cluster as Cluster).wait(id, 5),
    state,
    shown: () => undefined,
  });

function state(node: TwoPhaseCommit): string {
  const held = [0, 1, 2, 3, 4, 5].filter((key) => node.held(key) !== undefined);
  const contents = held.map((key) => `${key}=${JSON.stringify(node.held(key))}`).join(' ');
  return `${node.role} coordinates ${node.coordinating} uncertain: [${node.uncertain.join(' ')}] holds: [${contents}]`;
}
