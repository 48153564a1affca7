/** Generators that undo faults on all nodes. */
import { type Fault, type FaultName, faultWording, inverses } from '../spec/fault.ts';
import { once, sequence } from './combinators.ts';
import type { Generator, OpDraft } from './generator.ts';

/** Returns the inverses of the given faults. */
export const inversesOf = (faults: readonly FaultName[]): readonly FaultName[] =>
  (Object.keys(inverses) as FaultName[]).filter((inverse) => inverses[inverse]?.some((f) => faults.includes(f)));

/** Returns an inverse that applies to these nodes, or to all nodes if it cannot name any. */
export const inverseOn = (f: FaultName, nodes: readonly string[]): Fault =>
  (faultWording[f].syntax.some(({ is }) => is === 'nodes') ? { f, nodes } : { f }) as Fault;

/** Injects each of these inverses once, on all nodes. */
export const undoAll = (inverseNames: readonly FaultName[], nodes: readonly string[]): Generator =>
  sequence(...inverseNames.map((f) => once(faultDraft(inverseOn(f, nodes)))));

/** Returns the nemesis op that injects a fault. */
export const faultDraft = (fault: Fault): OpDraft => ({
  process: 'nemesis',
  f: fault.f,
  value: fault,
});

/** Returns a placeholder that makes the interpreter ask the nemesis again at `time`. It is never executed. */
export const askAgainAt = (time: number): OpDraft => ({
  type: 'sleep',
  f: 'sleep',
  value: 0,
  process: 'nemesis',
  time,
});
