/** Shows a driver the programs of a node in one form, whether they are native or run in the Node.js simulator. */

import { nsPerMs } from '../../../../history/time-units.ts';
import type { NodePrograms, PendingTimer } from '../../../scenarios/scope.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import { runAs } from '../../machine/running.ts';
import { loadedFiles } from '../../machine/stack-traces.ts';
import type { World } from '../../machine/world.ts';
import { nodejsTimersOf } from '../../nodejs/private/timers.ts';

function timersOf(program: Incarnation, nowMs: number): readonly PendingTimer[] {
  const timers = program.processes?.timers() ?? nodejsTimersOf(program);
  return timers.map(({ id, leftNs, lengthNs, isUnreferenced }) => ({
    id: `${program.machine.id} ${id}`,
    dueMs: nowMs + Math.ceil(leftNs / nsPerMs),
    lengthMs: lengthNs / nsPerMs,
    kind: program.isNative ? 'native' : isUnreferenced ? 'unreferenced' : 'referenced',
  }));
}

export function programsOf(world: World, node: string): NodePrograms {
  const programs = [...world.incarnations].filter(({ machine }) => machine.id === node);
  return {
    isFrozen: programs.some(({ backlog }) => backlog !== undefined),
    sentSegments: programs[0]?.machine.sentSegments ?? 0,
    titles: () => programs.flatMap(({ processes }) => runAs(undefined, () => processes?.titles()) ?? []),
    loadedFiles: () => programs.flatMap((program) => [...program.stateOf(loadedFiles)]),
    timers: () => programs.flatMap((program) => timersOf(program, Date.now())),
    delayParents() {
      for (const { processes } of programs) processes?.delayParents();
    },
  };
}
