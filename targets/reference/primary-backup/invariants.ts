/** Primary-backup invariants, checked after every event. */

import type { Invariant } from '../../../node-contract/system.ts';
import { monitorNode } from '../../shared/monitor.ts';
import { equalStates } from '../../shared/replicated-log/equal-states.ts';
import {
  electionSafety,
  leaderCompleteness,
  logMatching,
  stateMachineSafety,
} from '../../shared/replicated-log/log-invariants.ts';
import type { View } from './messages.ts';
import type { PrimaryBackupDescription } from './primary-backup.ts';

const formatView = ({ primary, backups }: View): string => `${primary} with ${backups.join(', ') || 'no backup'}`;

/** The latest primary's last acknowledged entry, and the backups that must have it. */
interface Acknowledged {
  readonly index: number;
  readonly term: number;
  readonly by: number;
  readonly view: View;
  readonly isBackup: readonly boolean[];
}

export const invariants: readonly Invariant<PrimaryBackupDescription>[] = [
  {
    name: 'one-view-per-number',
    violationTitle: 'Two views with the same number',
    summary: 'Nodes that accept the same view number agree on its primary and backups.',
    source: 'Lamport 2001 (Paxos Made Simple)',
    monitor(nodeIds) {
      const seen = new Map<number, { readonly view: View; readonly node: number }>();
      const last = nodeIds.map(() => 0);
      return {
        observe(changed, descriptions) {
          const view = descriptions[changed]?.view;
          if (view === undefined || view.number === last[changed]) return undefined;
          last[changed] = view.number;
          const first = seen.get(view.number);
          if (first === undefined) seen.set(view.number, { view, node: changed });
          else if (formatView(first.view) !== formatView(view)) {
            return `for view ${view.number}, ${nodeIds[first.node]} accepted ${formatView(first.view)} but ${nodeIds[changed]} accepted ${formatView(view)}`;
          }
          return undefined;
        },
      };
    },
  },
  {
    name: 'one-primary',
    violationTitle: 'Two primaries in one term',
    summary: 'Each term has at most one primary.',
    source: 'Budhiraja et al. 1992 (Primary-Backup Protocols)',
    monitor: electionSafety,
  },
  {
    name: 'backups-have-all',
    violationTitle: 'Acknowledged entry missing on a backup',
    summary: "Every backup in the latest primary's view has every entry that it acknowledged.",
    source: 'Lin et al. 2008 (PacificA)',
    /** Costs O(1) per step, or O(nodes) when the primary's commit index or view changes. */
    monitor(nodeIds) {
      let latest: Acknowledged | undefined;

      function checkBackup(node: PrimaryBackupDescription | undefined, i: number): string | undefined {
        if (node === undefined || latest?.isBackup[i] !== true) return undefined;
        const { index, term, by } = latest;
        if (node.snapshotIndex >= index || node.termAt(index) === term) return undefined;
        return `${nodeIds[by]} acknowledged entry ${index} of term ${term}, but its backup ${nodeIds[i]} does not have it`;
      }

      return monitorNode((node, changed, descriptions) => {
        if (!node.isSynchronous) return undefined;
        const { commitIndex: index, term, view } = node;
        const isLatest = node.primary && term >= (latest?.term ?? 0) && node.termAt(index) === term;
        if (!isLatest || (index === latest?.index && view === latest.view)) return checkBackup(node, changed);
        latest = { index, term, by: changed, view, isBackup: nodeIds.map((id) => view.backups.includes(id)) };
        for (let i = 0; i < descriptions.length; i++) {
          const reason = checkBackup(descriptions[i], i);
          if (reason !== undefined) return reason;
        }
        return undefined;
      });
    },
  },
  {
    name: 'log-matching',
    violationTitle: 'Logs diverged',
    summary: 'Logs that share an entry (same index and term) are identical up to that entry.',
    source: 'Ongaro 2014, figure 3.2',
    monitor: logMatching,
  },
  {
    name: 'primary-completeness',
    violationTitle: 'Acknowledged entry lost',
    summary: 'An acknowledged entry is in the log of every later primary.',
    source: 'Lin et al. 2008 (PacificA)',
    monitor: leaderCompleteness,
  },
  {
    name: 'state-machine-safety',
    violationTitle: 'Different entries applied at one index',
    summary: 'No two nodes apply different entries at the same index.',
    source: 'Ongaro 2014, figure 3.2',
    monitor: stateMachineSafety,
  },
  equalStates,
];
