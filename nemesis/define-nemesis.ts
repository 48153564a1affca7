/** Custom nemeses. */

import { unknownName } from '../harness/diagnostics/did-you-mean.ts';
import { attributedTo } from '../harness/diagnostics/failures.ts';
import { checkFieldTypes } from '../harness/diagnostics/field-types.ts';
import { beginsFault, type Fault, type FaultName, faultNames } from '../harness/fault.ts';
import { inversesOf, undoAll } from '../harness/generators/undo-all.ts';
import type { Random } from '../harness/random.ts';
import { SpecError } from '../harness/spec.ts';
import type { Nemesis } from '../harness/test-parts.ts';
import { schedule } from './fault-times.ts';
import { running } from './node-selectors.ts';

/** The state of the run when a custom nemesis chooses its next fault. */
export interface FaultTurn {
  /** A seeded generator. Use it for all random choices, so that the run can be replayed. */
  readonly random: Random;
  /** The number of faults and inverses that this nemesis has injected so far. */
  readonly count: number;
  /** The ids of all nodes. */
  readonly nodes: readonly string[];
  /** The nodes that are neither down nor paused. */
  readonly running: readonly string[];
  /** The nodes that believe they are primaries, the highest term first. Empty if the target does not report roles. */
  readonly primaries: readonly string[];
}

/** The argument of `defineNemesis`. */
export interface NemesisDefinition {
  /** The name that `--nemesis` selects. It consists of a-z, 0-9, and -, and starts with a letter. */
  readonly name: string;
  /** A description for `ftest list nemeses`. Default: empty. */
  readonly summary?: string;
  /** The kinds of fault that it injects, without their inverses. ftest undoes all of them before the final reads. */
  readonly faults: readonly FaultName[];
  /** The smallest cluster in which it can inject a fault. Default: 1. */
  readonly nodesMin?: number;
  /**
   * Returns the next fault or inverse. It is called about every `--nemesis-interval`. The run fails with a `SpecError`
   * if the fault is undeclared or names an unknown node.
   */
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

/** Returns the nodes that a fault names, or `[undefined]` if its required `nodes` field is missing. */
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

/**
 * Defines a custom nemesis. ftest decides when each fault is due, and `next` decides what it is.
 *
 * @example
 *   const killLeader = defineNemesis({
 *     name: 'kill-leader',
 *     faults: ['kill'],
 *     next: ({ count, nodes, primaries, random }) =>
 *       count % 2 === 0 ? { f: 'kill', nodes: [primaries[0] ?? random.pick(nodes)] } : { f: 'start', nodes },
 *   });
 *
 * @throws SpecError if the definition is invalid.
 */
export function defineNemesis(definition: NemesisDefinition): Nemesis {
  const { name, summary = '', faults, nodesMin, next } = definition;
  if (typeof name !== 'string' || !nameForm.test(name)) {
    throw SpecError.invalidDefinition(
      `invalid nemesis name ${JSON.stringify(name)}: use a-z, 0-9, and -, and start with a letter`,
    );
  }
  const wrong = (what: string): SpecError => SpecError.invalidDefinition(`the nemesis ${name} ${what}`);
  const unknown = Object.keys(definition).find((field) => !(field in known));
  if (unknown !== undefined) {
    throw SpecError.invalidDefinition(unknownName(`field of the nemesis ${name}`, unknown, Object.keys(known)));
  }
  if (!Array.isArray(faults) || faults.length === 0)
    throw wrong("must list the faults that it injects, such as faults: ['kill']");
  const unknownFault = faults.find((fault) => !faultNames.includes(fault));
  if (unknownFault !== undefined)
    throw SpecError.invalidDefinition(`the nemesis ${name} has an ${unknownName('fault', unknownFault, faultNames)}`);
  if (typeof next !== 'function') throw wrong('must have a next function that returns the next fault');
  checkFieldTypes(definition, { 'a number': ['nodesMin'] }, wrong);
  const ends = inversesOf(faults);
  const all = [...faults, ...ends];
  const choose = attributedTo(`the nemesis ${name}`, next);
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
          const fault = choose({ random, count, nodes: nodeIds, running: running(view), primaries: view.primaries() });
          if (!all.includes(fault?.f)) {
            throw wrong(
              `returned an invalid fault ${JSON.stringify(fault)}: expected an object such as { f: '${faults[0]}', … } whose f is one of ${all.join(', ')}`,
            );
          }
          const hasKnownNodes = nodesIn(fault).every((node) => node !== undefined && nodeIds.includes(node));
          if (!hasKnownNodes)
            throw wrong(
              `returned a fault with missing or unknown nodes, ${JSON.stringify(fault)}: the nodes are ${nodeIds.join(', ')}`,
            );
          return { fault, next: { count: count + 1, lasts: beginsFault(fault.f) } };
        },
      }),
      heal: undoAll(ends, nodeIds),
    }),
  };
}
