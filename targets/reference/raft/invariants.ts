/** Raft's safety properties (Ongaro 2014, figure 3.2). */
import type { Invariant } from '../../../node-contract/system.ts';
import { equalStates } from '../../shared/replicated-log/equal-states.ts';
import {
  electionSafety,
  leaderCompleteness,
  logMatching,
  stateMachineSafety,
} from '../../shared/replicated-log/log-invariants.ts';
import type { RaftDescription } from './raft.ts';

const source = 'Ongaro 2014, figure 3.2';

export const invariants: readonly Invariant<RaftDescription>[] = [
  {
    name: 'election-safety',
    violationTitle: 'Two leaders in one term',
    summary: 'At most one leader is elected in a term.',
    source: `${source}; §3.4`,
    monitor: electionSafety,
  },
  {
    name: 'log-matching',
    violationTitle: 'Logs diverged',
    summary: 'Logs that share an entry (same index and term) are identical up to that entry.',
    source: `${source}; §3.5`,
    monitor: logMatching,
  },
  {
    name: 'leader-completeness',
    violationTitle: 'Committed entry lost',
    summary: 'A committed entry is in the log of every leader of a later term.',
    source: `${source}; §3.6.3`,
    monitor: leaderCompleteness,
  },
  {
    name: 'state-machine-safety',
    violationTitle: 'Different entries applied at one index',
    summary: 'No two nodes apply different entries at the same index.',
    source: `${source}; §3.6.3`,
    monitor: stateMachineSafety,
  },
  equalStates,
];
