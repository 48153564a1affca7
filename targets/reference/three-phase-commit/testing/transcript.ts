/** Transcript formatting for three-phase commit. Shows each node's state in n1's first transaction. */
import { rewrite as rewriteIn } from '../../../shared/machines/testing/transcript.ts';
import type { ThreePhaseCommit } from '../three-phase-commit.ts';
import { Cluster } from './cluster.ts';

/** Runs a transcript and returns it with the actual output. Comments and blank lines are preserved. */
export const rewrite = (transcript: string): string =>
  rewriteIn(transcript, {
    begin: (options) => new Cluster(options),
    timeout: (cluster, id) => (cluster as Cluster).waitUntilItActs(id),
    state,
    shown: () => undefined,
  });

const state = (node: ThreePhaseCommit): string =>
  `${node.role}: ${node.stateOf('n1.1.1')}${node.isRecovering('n1.1.1') ? ', recovering' : ''}`;
