/** The phases of a run, as the nemesis writes them: `recovery`, `final-reads` … */
import { type History, infoCode, invokeCode } from '../../history/history.ts';
import type { Process } from '../../history/op.ts';

/** The line on which a phase first begins; undefined where it never did. */
export const lineOfPhase = (history: History, name: string): number | undefined =>
  history.nemesisLines().find((line) => history.f(line) === 'phase' && history.value(line) === name);

/** The first and last line of the settling period before the final reads, unless there is none or clients invoke ops in it. */
export function idleSettling(history: History): readonly [from: number, to: number] | undefined {
  const [from, to] = [lineOfPhase(history, 'settling'), lineOfPhase(history, 'final-reads')];
  if (from === undefined || to === undefined) return undefined;
  return history.clientInvocations().some((line) => line > from && line < to) ? undefined : [from, to];
}

/** The line from which on faults are healed, or the end of the history. */
export const lineOfHeal = (history: History): number => lineOfPhase(history, 'heal') ?? history.length;

/**
 * The line behind the load. From there to the heal nobody asks any more: the run only waits for ops that are under way. So
 * it is from the last op on, or where that left no client free, from the next answer on. Linear.
 */
export function lineBehindLoad(history: History): number {
  const heal = lineOfPhase(history, 'heal');
  if (heal === undefined) return history.length;
  const free = new Set<Process>();
  let end = heal;
  let areAllBusy = false;
  for (let line = 0; line < heal; line++) {
    if (!history.isClient(line)) continue;
    const type = history.types[line];
    if (type === invokeCode) free.delete(history.process(line));
    else if (type !== infoCode) free.add(history.process(line));
    if (type === invokeCode || areAllBusy) end = line + 1;
    areAllBusy = type === invokeCode && free.size === 0;
  }
  return areAllBusy ? heal : end;
}
