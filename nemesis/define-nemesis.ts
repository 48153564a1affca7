/** Custom nemeses. */

import {
  checkFieldNames,
  checkFieldTypes,
  checkName,
  errorsOf,
  type Fields,
} from '../harness/diagnostics/definition-checks.ts';
import { unknownName } from '../harness/diagnostics/did-you-mean.ts';
import { attributedTo } from '../harness/diagnostics/failures.ts';
import { inversesOf, undoAll } from '../harness/generators/undo-all.ts';
import type { Nemesis } from '../harness/parts/test-parts.ts';
import { beginsFault, type Fault, type FaultName, faultNames } from '../harness/spec/fault.ts';
import { problemOfFault } from '../harness/spec/validate-fault.ts';
import type { Random } from '../harness/support/random.ts';
import { scheduleFaults } from './fault-times.ts';
import { runningNodes } from './node-selectors.ts';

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

const knownFields: Fields<NemesisDefinition> = {
  name: true,
  summary: true,
  faults: true,
  nodesMin: 'a number',
  next: true,
};

/** Returns the nodes that a fault names, or `[undefined]` if its required `nodes` field is missing. */
function nodesIn(fault: Fault): readonly (string | undefined)[] {
  if ('cut' in fault) return fault.cut.flatMap(({ from, to }) => [from, to]);
  if ('links' in fault) return fault.links.flatMap(({ from, to }) => [from, to]);
  if (['kill', 'stop', 'start', 'pause', 'resume', 'stall', 'fail-call'].includes(fault.f) && !('nodes' in fault))
    return [undefined];
  return 'nodes' in fault ? fault.nodes : [];
}

interface State {
  readonly count: number;
  readonly isActive: boolean;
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
  checkName('nemesis', name);
  checkFieldNames(`the nemesis ${name}`, definition, knownFields);
  const definitionError = errorsOf(`the nemesis ${name}`);
  if (!Array.isArray(faults) || faults.length === 0)
    throw definitionError("must list the faults that it injects, such as faults: ['kill']");
  const unknownFault = faults.find((fault) => !faultNames.includes(fault));
  if (unknownFault !== undefined) throw definitionError(`has an ${unknownName('fault', unknownFault, faultNames)}`);
  if (typeof next !== 'function') throw definitionError('must have a next function that returns the next fault');
  checkFieldTypes(definition, knownFields, definitionError);
  const inverseNames = inversesOf(faults);
  const allFaults = [...faults, ...inverseNames];
  const nextFault = attributedTo(`the nemesis ${name}`, next);
  return {
    name,
    summary,
    faults: allFaults,
    ...(nodesMin === undefined ? {} : { nodesMin }),
    create: ({ spec, nodeIds }) => ({
      generator: scheduleFaults<State>({
        spec,
        name,
        initial: { count: 0, isActive: false },
        isOver: ({ isActive }) => !isActive,
        canBegin: () => true,
        choose({ count }, random, { view }) {
          const fault = nextFault({
            random,
            count,
            nodes: nodeIds,
            running: runningNodes(view),
            primaries: view.primaries(),
          });
          if (!allFaults.includes(fault?.f)) {
            throw definitionError(
              `returned an invalid fault ${JSON.stringify(fault)}: expected an object such as { f: '${faults[0]}', … } whose f is one of ${allFaults.join(', ')}`,
            );
          }
          const hasKnownNodes = nodesIn(fault).every((node) => node !== undefined && nodeIds.includes(node));
          if (!hasKnownNodes)
            throw definitionError(
              `returned a fault with missing or unknown nodes, ${JSON.stringify(fault)}: the nodes are ${nodeIds.join(', ')}`,
            );
          const problem = problemOfFault(fault);
          if (problem !== undefined)
            throw definitionError(`returned an invalid fault ${JSON.stringify(fault)}: ${problem}`);
          return { fault, next: { count: count + 1, isActive: beginsFault(fault.f) } };
        },
      }),
      heal: undoAll(inverseNames, nodeIds),
    }),
  };
}
