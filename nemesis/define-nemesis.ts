/** Nemeses of the user's own: which fault comes next, in code of theirs. */
import { unknownName } from '../harness/diagnostics/did-you-mean.ts';
import { checkFieldTypes } from '../harness/diagnostics/field-types.ts';
import { beginsFault, type Fault, type FaultName, faultNames } from '../harness/fault.ts';
import { undoAll, undoing } from '../harness/generators/undo-all.ts';
import type { Random } from '../harness/random.ts';
import type { Nemesis } from '../harness/resolved-test.ts';
import { SpecError } from '../harness/spec.ts';
import { schedule } from './fault-times.ts';
import { running } from './node-selectors.ts';

/** What is known when a fault is due. The same seed gives the same numbers: take all chance from `random`. */
export interface FaultTurn {
  readonly random: Random;
  /** How many faults and inverses it has injected before. */
  readonly count: number;
  /** n1, n2, … */
  readonly nodes: readonly string[];
  /** Those that are neither down nor paused. */
  readonly running: readonly string[];
  /** Those that take themselves for a primary, where the target says so. */
  readonly primaries: readonly string[];
}

export interface NemesisDefinition {
  readonly name: string;
  readonly summary?: string;
  /** The faults that it begins. Their inverses are known, and end all of them before the final reads. */
  readonly faults: readonly FaultName[];
  /** With fewer nodes there is nothing to hit. Default 1. */
  readonly nodesMin?: number;
  /** The next fault, or the inverse of one; about `--nemesis-interval` after the last. */
  next(turn: FaultTurn): Fault;
}

const known: Readonly<Record<keyof NemesisDefinition, true>> = {
  name: true,
  summary: true,
  faults: true,
  nodesMin: true,
  next: true,
};

const nameForm = /^[a-z][a-z0-9-]*$/;

/** The nodes that a fault names: `undefined` where it must name some and does not. */
function nodesIn(fault: Fault): readonly (string | undefined)[] {
  if ('cut' in fault) return fault.cut.flatMap(({ from, to }) => [from, to]);
  if ('links' in fault) return fault.links.flatMap(({ from, to }) => [from, to]);
  if (['kill', 'start', 'pause', 'resume'].includes(fault.f) && !('nodes' in fault)) return [undefined];
  return 'nodes' in fault ? fault.nodes : [];
}

interface State {
  readonly count: number;
  readonly lasts: boolean;
}

/** Throws a SpecError, one sentence, for what could not be carried out. */
export function defineNemesis(definition: NemesisDefinition): Nemesis {
  const { name, summary = '', faults, nodesMin, next } = definition;
  if (typeof name !== 'string' || !nameForm.test(name)) {
    throw new SpecError(
      `a nemesis's name must be of a-z, 0-9, and -, and begin with a letter, not ${JSON.stringify(name)}`,
    );
  }
  const wrong = (what: string): SpecError => new SpecError(`the nemesis ${name} ${what}`);
  const unknown = Object.keys(definition).find((field) => !(field in known));
  if (unknown !== undefined) {
    throw new SpecError(unknownName(`field of the nemesis ${name}`, unknown, Object.keys(known)));
  }
  if (!Array.isArray(faults) || faults.length === 0)
    throw wrong("must name the faults that it begins, such as ['kill']");
  const stranger = faults.find((fault) => !faultNames.includes(fault));
  if (stranger !== undefined) throw new SpecError(`the nemesis ${name}: ${unknownName('fault', stranger, faultNames)}`);
  if (typeof next !== 'function') throw wrong('must have a function next, which says which fault comes next');
  checkFieldTypes(definition, { 'a number': ['nodesMin'] }, wrong);
  const ends = undoing(faults);
  const all = [...faults, ...ends];
  return {
    name,
    summary,
    faults: all,
    ...(nodesMin === undefined ? {} : { nodesMin }),
    create: ({ spec, nodeIds }) => ({
      generator: schedule<State>({
        spec,
        name,
        initial: { count: 0, lasts: false },
        isOver: ({ lasts }) => !lasts,
        canBegin: () => true,
        draw({ count }, random, { view }) {
          const fault = next({ random, count, nodes: nodeIds, running: running(view), primaries: view.primaries() });
          if (!all.includes(fault?.f)) {
            throw wrong(
              `must give faults such as { f: '${faults[0]}', … }, one of ${all.join(', ')}, and gave ${JSON.stringify(fault)}`,
            );
          }
          const hitsOurs = nodesIn(fault).every((node) => node !== undefined && nodeIds.includes(node));
          if (!hitsOurs) throw wrong(`must hit ${nodeIds.join(', ')}, and gave ${JSON.stringify(fault)}`);
          return { fault, next: { count: count + 1, lasts: beginsFault(fault.f) } };
        },
      }),
      heal: undoAll(ends, nodeIds),
    }),
  };
}
