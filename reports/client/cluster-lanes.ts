/** Timeline lanes for phases, faults, and each node's role. */
import type { PageFault, PageHead, PageNodeChange } from '../html/page-data.ts';
import { type Interval, intervalLane, type Lane } from './lanes.ts';
import { secondsText } from './run.ts';

const describeInterval = (startMs: number, endMs: number): string =>
  `${secondsText(startMs, 100)} to ${secondsText(endMs, 100)}`;

function faultInterval({ color, label, detail, startMs, endMs, healed }: PageFault): Interval {
  return {
    startMs,
    endMs,
    label: detail === '' ? label : `${label}: ${detail}`,
    shortLabel: label,
    details: [
      label,
      ...(detail === '' ? [] : [detail]),
      healed ? describeInterval(startMs, endMs) : `from ${secondsText(startMs, 100)}, never healed`,
    ].join('\n'),
    color: `fault-${color}`,
  };
}

/** Packs faults into lanes so that overlapping ones get separate rows. */
function faultLanes(faults: readonly PageFault[]): Lane[] {
  const rows: PageFault[][] = [];
  for (const fault of faults) {
    const freeRow = rows.find((row) => (row.at(-1) as PageFault).endMs <= fault.startMs);
    if (freeRow === undefined) rows.push([fault]);
    else freeRow.push(fault);
  }
  return rows.map((row, i) => intervalLane(i === 0 ? 'faults' : '', row.map(faultInterval), 19, i === 0 ? 8 : 0));
}

function nodeInterval({ role, term, primary, node, timeMs }: PageNodeChange, endMs: number): Interval {
  const stopped = role === 'down' || role === 'paused';
  return {
    startMs: timeMs,
    endMs,
    label: stopped || term === 0 ? role : `${role} ${term}`,
    details: `${node}: ${role}\n${stopped || term === 0 ? '' : `term ${term}\n`}${describeInterval(timeMs, endMs)}`,
    color: stopped ? 'stopped' : primary ? 'primary' : role === 'candidate' ? 'candidate' : 'follower',
  };
}

export function nodeLanes(head: PageHead): Lane[] {
  return head.nodes.flatMap((node, i) => {
    const changes = head.nodeChanges.filter((change) => change.node === node);
    if (head.nodeChanges.length === 0) return [];
    const intervals = changes.map((change, j) => nodeInterval(change, changes[j + 1]?.timeMs ?? head.durationMs));
    return [intervalLane(node, intervals, 19, i === 0 ? 10 : 0)];
  });
}

function phaseLane(head: PageHead): Lane[] {
  if (head.phases.length === 0) return [];
  const intervals = head.phases.map(
    ({ name, startMs, endMs }): Interval => ({
      startMs,
      endMs,
      label: name,
      details: `phase ${name}\n${describeInterval(startMs, endMs)}`,
      color: 'rule',
    }),
  );
  return [intervalLane('phase', intervals, 19)];
}

export const nemesisLanes = (head: PageHead): Lane[] => [...phaseLane(head), ...faultLanes(head.faults)];
