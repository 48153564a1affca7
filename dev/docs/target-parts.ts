/** Generates the parts of the manual that describe targets: their definitions, and their measured results. */

import { guaranteesByOption } from '../../harness/parts/guarantees.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import type { RegisteredSystem } from '../../harness/systems/target-kind.ts';
import { runtimesFor } from '../../harness/systems/validate-target.ts';
import {
  type Guarantee,
  type NodeSystem,
  type TargetOption,
  type TuningParameter,
  tuningParametersOf,
} from '../../node-contract/system.ts';
import { campaignsTable } from '../bench/campaign-tables.ts';
import { safeTable } from '../bench/long-run-tables.ts';
import type { Measured } from '../bench/measured.ts';
import { type RevealingTest, revealingTests } from '../bench/named-bugs.ts';
import { code, markdownTable } from './markdown.ts';

const isUntested = (system: RegisteredSystem): boolean => system.kind !== 'state-machine' && system.untested === true;

/** Returns the generated part called `name`. Throws if the name is unknown. */
export function targetPart(name: string, registry: Registry, measured: Measured): string {
  const { campaigns, safe } = measured;
  const systems = [...registry.targets.values()];
  if (name === 'overview') return overview(systems.filter((system) => !isUntested(system)));
  if (name === 'untested') return overview(systems.filter(isUntested));
  if (name === 'campaigns') return campaignsTable(campaigns);
  if (name === 'safe') return safeTable(safe);
  const system = registry.targets.get(name);
  if (system === undefined) throw new Error(`a page refers to the unknown generated part ${name}`);
  return targetSections(system);
}

function overview(systems: readonly RegisteredSystem[]): string {
  const rows = systems.map((system) => [
    `[${system.name}](${isUntested(system) ? `untested.md#${system.name}` : `${system.name}.md`})`,
    system.summary,
    system.services.map(code).join(', '),
    runtimesFor(system).join(', '),
  ]);
  return markdownTable([['target', 'description', 'services', 'runtimes'], ...rows]);
}

/** A target's guarantees, followed by a section for each other part of its definition. */
function targetSections(system: RegisteredSystem): string {
  const { invariants, guarantees, bugs } = system;
  const stateMachine = system.kind === 'state-machine' ? system : undefined;
  const { options = [], triggers = [] } = stateMachine ?? {};
  return [
    markdownTable([guaranteeColumns, ...guaranteeRows(guarantees)]),
    ...(stateMachine === undefined ? [] : guaranteesByOptionTable(stateMachine)),
    ...section('Invariants', invariants, invariantsTable),
    ...section('Options', options, optionsTable),
    ...section('Tuning parameters', tuningParametersOf(system), parametersTable),
    ...section(
      'Operations',
      system.kind === 'server' ? (system.operations ?? []) : [],
      summaryTable('`--operation`', 'effect'),
    ),
    ...section('Triggers', triggers, summaryTable('trigger', 'description')),
    ...section('Bugs', bugs, () => bugsTable(system)),
  ].join('\n\n');
}

/** Returns a heading and a table, or nothing if there are no items. */
function section<Item>(title: string, items: readonly Item[], table: (items: readonly Item[]) => string): string[] {
  return items.length === 0 ? [] : [`## ${title}`, table(items)];
}

const guaranteeColumns = ['property', 'guaranteed under', 'exceptions'];

/** Lists the guarantees that options change. Returns nothing if no option changes one. */
function guaranteesByOptionTable(system: NodeSystem): readonly string[] {
  const rows = [...guaranteesByOption(system)].flatMap(([choice, guarantees]) =>
    guaranteeRows(guarantees).map((row) => [code(choice), ...row]),
  );
  return rows.length === 0 ? [] : [markdownTable([['with option', ...guaranteeColumns], ...rows])];
}

const summaryTable =
  (...header: readonly string[]) =>
  (items: readonly { readonly name: string; readonly summary: string }[]): string =>
    markdownTable([header, ...items.map(({ name, summary }) => [code(name), summary])]);

const invariantsTable = (invariants: RegisteredSystem['invariants']): string =>
  markdownTable([
    ['invariant', 'description', 'source'],
    ...invariants.map(({ name, summary, source }) => [code(name), summary, source]),
  ]);

/** Groups the properties that hold under the same faults and exceptions into one row. */
function guaranteeRows(guarantees: readonly Guarantee[]): readonly (readonly string[])[] {
  const rows = new Map<string, { readonly names: string[]; readonly under: string; readonly except: string }>();
  for (const { property, under, except: exception = '', still } of guarantees) {
    const except = still === undefined ? exception : `${exception}; ${code(still.model)} must hold`;
    const faults =
      under === 'all'
        ? 'every fault'
        : under === 'never'
          ? 'not guaranteed'
          : under.length === 0
            ? 'no faults'
            : under.map(code).join(', ');
    const key = `${faults}: ${except}`;
    const row = rows.get(key);
    if (row === undefined) rows.set(key, { names: [code(property)], under: faults, except });
    else row.names.push(code(property));
  }
  return [...rows.values()].map(({ names, under, except }) => [names.join(', '), under, except]);
}

const optionsTable = (options: readonly TargetOption[]): string =>
  markdownTable([
    ['`--target-option` (default first)', 'effect'],
    ...options.map(({ name, values, summary }) => [code(`${name}=${values.join('|')}`), summary]),
  ]);

const parametersTable = (parameters: readonly TuningParameter[]): string =>
  markdownTable(
    [
      ['`--target-option`', 'meaning', 'default', 'range'],
      ...parameters.map(({ name, summary, default: initial, min, max }) => [
        code(name),
        summary,
        String(initial),
        `${min} to ${max}`,
      ]),
    ],
    [2],
  );

function bugsTable({ name: target, bugs }: RegisteredSystem): string {
  const tests = revealingTests().filter(({ spec }) => spec.target === target);
  const rows = bugs.map(({ name, summary, source }) => {
    const test = tests.find(({ spec }) => spec.bug === name);
    return [code(name), summary, source, test === undefined ? '' : settingsOf(test)];
  });
  return markdownTable([['`--bug`', 'description', 'source', 'found with'], ...rows]);
}

function settingsOf({ spec: { nemesis, nodes, nemesisIntervalMs } }: RevealingTest): string {
  return `${nemesis.join(',')}; ${nodes} nodes, interval ${nemesisIntervalMs / 1000} s`;
}
