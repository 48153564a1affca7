/** Fires the triggers of I/O sites. A crash can also land between the synchronous file operations of one event, or between two system calls. */

import type { Completion } from '../../../../harness/run/interfaces.ts';
import { beginsFault, instantCrashes, isFaultOp } from '../../../../harness/spec/fault.ts';
import type { Op } from '../../../../history/op.ts';
import type { Triggers } from '../../../cluster/triggers.ts';
import { NativeProgram } from '../../linux/program.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import { runAs } from '../../machine/running.ts';
import { Program } from '../../nodejs/programs/program.ts';
import type { OpenVisit } from './site-watcher.ts';

const crashes = (op: Op, node: string): boolean =>
  isFaultOp(op) && instantCrashes.includes(op.f) && 'nodes' in op.value && op.value.nodes.includes(node);

export function siteTriggersOf(triggers: Triggers) {
  /** Set while the nemeses react in the middle of a program's event. */
  let reaction: { readonly program: Program; hasFault: boolean } | undefined;
  /** Set while the nemeses react to a visit. */
  let currentVisit: OpenVisit | undefined;

  function visited(program: Incarnation, visit: OpenVisit): void {
    const { world, machine } = program;
    triggers.countVisit(machine.id, visit.names);
    const fire = (schedule: (work: () => void) => void): void =>
      triggers.visited(machine.id, visit.names, (react) =>
        schedule(() => {
          currentVisit = visit;
          react();
          currentVisit = undefined;
        }),
      );
    if (program instanceof Program && program.isInSyncCall) {
      reaction = { program, hasFault: false };
      fire((work) => runAs(world.harness, work));
      const { hasFault } = reaction;
      reaction = undefined;
      if (hasFault) return;
    }
    const isFileOperation = visit.to === undefined;
    if (program instanceof NativeProgram && isFileOperation && triggers.takeAwaited(visit.names))
      program.stallAfterCall();
    world.at(program.now, world.harness, () => fire(queueMicrotask));
  }

  /** The harness cannot work in a program's event, so an op waits for its end. A crash halts the program until then. */
  function invoke(op: Op, perform: () => Promise<Completion>): Promise<Completion> {
    if (currentVisit !== undefined && isFaultOp(op) && beginsFault(op.value.f)) currentVisit.fault = op.value.f;
    if (reaction === undefined) return perform();
    const [{ program }, { current }] = [reaction, triggers];
    reaction.hasFault ||= isFaultOp(op);
    if (crashes(op, program.machine.id)) program.halt();
    return new Promise((resolve) =>
      program.world.harness.after(0, () => triggers.at(current, () => resolve(perform()))),
    );
  }

  return { visited, invoke };
}
