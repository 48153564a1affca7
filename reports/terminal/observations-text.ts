/** The part of a search's summary that says what it has observed about a cluster. */

import type { ClusterObservations, LeaderSource } from '../../harness/recording/cluster-behaviour.ts';
import { displayMs, plural } from '../../history/display.ts';

const portsMax = 10;

const leaderTexts: Readonly<Record<LeaderSource, string>> = {
  status: 'reported by the nodes',
  traffic: 'inferred from the traffic between the nodes',
  replies: 'inferred from which node acknowledges writes',
};

function snapshotsOf({ writesPerSnapshot, writesWithoutSnapshot }: ClusterObservations): string {
  if (writesPerSnapshot !== undefined)
    return `inferred from files that are created or replaced after about ${plural(writesPerSnapshot, 'write')}`;
  return writesWithoutSnapshot === undefined
    ? 'not measured'
    : `none seen in a run of ${plural(writesWithoutSnapshot, 'write')} with the default settings`;
}

export function observationRowsOf(observations: ClusterObservations): readonly (readonly [string, string])[] {
  const { peerPorts, leaderSource, failoverMs, recoveryMs } = observations;
  if (peerPorts.length === 0) return [['peer ports', 'none seen']];
  const timeOf = (ms: number | undefined): string => (ms === undefined ? 'not measured' : `about ${displayMs(ms)}`);
  return Object.entries({
    'peer ports': `${peerPorts.slice(0, portsMax).join(', ')}${peerPorts.length > portsMax ? ', …' : ''}`,
    leader: leaderSource === undefined ? 'none seen' : leaderTexts[leaderSource],
    failover: timeOf(failoverMs),
    recovery: timeOf(recoveryMs),
    snapshots: snapshotsOf(observations),
  });
}

/** Returns lines with a final newline, or nothing if the nodes were not observed. */
export function describeObservations(observations: ClusterObservations | undefined): string {
  if (observations === undefined) return '';
  if (observations.peerPorts.length === 0)
    return 'The nodes sent no data to each other in the runs that were observed.\n';
  const rows = observationRowsOf(observations);
  return `The search observed:\n${rows.map(([name, text]) => `  ${name.padEnd(10)}  ${text}\n`).join('')}`;
}
