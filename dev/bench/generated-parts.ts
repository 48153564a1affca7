/**
 * The generated parts of the manual. What stands between `<!-- generated: NAME -->` and
 * `<!-- end -->` comes from what the target NAME says of itself, and from what searches for its mistakes have found.
 */

import type { Registry, Workload } from '../../harness/resolved-test.ts';
import { defaultSpec, nodeIdsOf } from '../../harness/spec.ts';
import { promisesByChoice } from '../../harness/systems/promises.ts';
import type { RegisteredSystem } from '../../harness/systems/target-kind.ts';
import { runtimesFor } from '../../harness/systems/validate-target.ts';
import type { CommandName } from '../../library/options/definition.ts';
import type { Guarantee, Moment, NodeSystem, TargetOption, Threshold } from '../../protocol/system.ts';
import { machines } from '../../targets/machines/index.ts';
import { maelstromWorkloads } from '../../workloads/maelstrom/index.ts';
import { type CampaignFigures, campaignsTable } from './campaign-page.ts';
import { type ExploredFigures, exploredTable, patchedTable } from './explored-table.ts';
import type { Finding } from './findings.ts';
import { type SafeFigures, type SoakFigures, safeTable, soaksTable } from './long-run-tables.ts';
import { markdownTable } from './markdown.ts';
import { medianText } from './median-runs.ts';
import { optionsTableOf } from './options-table.ts';

export interface Measured {
  readonly findings: readonly Finding[];
  readonly campaigns: readonly CampaignFigures[];
  readonly explored: readonly ExploredFigures[];
  readonly patched: readonly ExploredFigures[];
  readonly soaks: readonly SoakFigures[];
  readonly safe: readonly SafeFigures[];
}

/** The page with every generated part made anew. Throws for an unknown part. */
export const withGeneratedParts = (page: string, registry: Registry, measured: Measured): string =>
  page.replace(/(<!-- generated: (\S+) -->\n)[\s\S]*?(<!-- end -->)/g, (_, begin: string, name: string, end: string) =>
    [begin, partNamed(name, registry, measured), '', end].join('\n'),
  );

function partNamed(name: string, registry: Registry, measured: Measured): string {
  const { findings, campaigns, explored, patched, soaks, safe } = measured;
  const systems = [...registry.targets.values()];
  if (name.startsWith('options-')) return optionsTableOf(name.slice('options-'.length) as CommandName);
  if (name === 'services') return servicesTable(registry);
  const isUntested = (system: RegisteredSystem): boolean => system.kind !== 'state-machine' && system.untested === true;
  if (name === 'overview') return overview(systems.filter((system) => !isUntested(system)));
  if (name === 'untested') return overview(systems.filter(isUntested));
  if (name === 'campaigns') return campaignsTable(campaigns);
  if (name === 'explored') return exploredTable(explored);
  if (name === 'patched') return patchedTable(patched);
  if (name === 'soaks') return soaksTable(soaks);
  if (name === 'safe') return safeTable(safe);
  const system = registry.targets.get(name);
  if (system === undefined) throw new Error(`a page asks for ${name}, which is nothing that can be generated`);
  return ofTarget(system, findings);
}

const code = (name: string): string => `\`${name}\``;

function overview(systems: readonly RegisteredSystem[]): string {
  const rows = systems.map((system) => [
    `[${system.name}](#${system.name})`,
    system.summary,
    system.services.map(code).join(', '),
    runtimesFor(system).join(', '),
  ]);
  return markdownTable([['target', 'what it is', 'services', 'runtimes'], ...rows]);
}

/**
 * The parts of each service: the state machine, the workloads with their checkers, and clients of third-party systems.
 */
function servicesTable({ services, workloads, targets }: Registry): string {
  const ofPrograms = [...maelstromWorkloads].filter(([name]) => !workloads.has(name));
  const all = [...new Map([...workloads, ...ofPrograms]).values()];
  const rows = [...services.keys()].map((service) => [
    code(service),
    machines.has(service) ? code(`machines/${service}.ts`) : '',
    all
      .filter((workload) => workload.service === service)
      .map((workload) => `${code(workload.name)}: ${checkersOf(workload).join(', ')}`)
      .join('; '),
    [...targets.values()]
      .filter((system) => system.kind !== 'state-machine' && system.clients[service] !== undefined)
      .map(({ name }) => name)
      .join(', '),
  ]);
  return markdownTable([['service', 'state machine', 'workloads and their checkers', 'clients'], ...rows]);
}

function checkersOf({ name, create }: Workload): readonly string[] {
  const spec = defaultSpec('', name, 1);
  return create({ spec, nodeIds: nodeIdsOf(spec) }).checkers.map((checker) => checker.name);
}

function ofTarget(system: RegisteredSystem, findings: readonly Finding[]): string {
  const { name, invariants, promises } = system;
  const own = findings.filter(({ spec }) => spec.target === name);
  return [
    markdownTable([['promised', 'under', 'not under'], ...promisesByFaults(promises)]),
    ...(invariants.length === 0
      ? []
      : [markdownTable([['invariant', 'what holds', 'source'], ...invariants.map(namedWithSource)])]),
    ...(system.kind !== 'state-machine' || system.options === undefined ? [] : [optionsTable(system.options)]),
    ...(system.kind !== 'state-machine' ? [] : choicesTable(system)),
    ...(system.kind !== 'state-machine' || system.thresholds === undefined ? [] : [thresholdsTable(system.thresholds)]),
    ...(system.kind !== 'state-machine' || system.moments === undefined ? [] : [momentsTable(system.moments)]),
    ...(system.bugs.length === 0 ? [] : [bugsTable(system, own)]),
  ].join('\n\n');
}

/** None where no option changes a promise. */
function choicesTable(system: NodeSystem): readonly string[] {
  const rows = [...promisesByChoice(system)].flatMap(([choice, promises]) =>
    promisesByFaults(promises).map((row) => [code(choice), ...row]),
  );
  return rows.length === 0 ? [] : [markdownTable([['with', 'promised', 'under', 'not under'], ...rows])];
}

const momentsTable = (moments: readonly Moment[]): string =>
  markdownTable([
    ['moment', 'what has happened, and what has not'],
    ...moments.map((each) => [code(each.name), each.summary]),
  ]);

const namedWithSource = ({ name, summary, source }: { name: string; summary: string; source: string }): string[] => [
  code(name),
  summary,
  source,
];

/** A row for each set of faults: the properties that hold under them. */
function promisesByFaults(promises: readonly Guarantee[]): readonly (readonly string[])[] {
  const rows = new Map<string, { readonly names: string[]; readonly under: string; readonly except: string }>();
  for (const { property, under, except: stated = '', still } of promises) {
    const except = still === undefined ? stated : `${stated}; ${code(still.model)} must hold`;
    const faults =
      under === 'all'
        ? 'every fault'
        : under === 'never'
          ? 'not promised'
          : under.length === 0
            ? 'no fault'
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
    ['`--target-option`, the default first', 'what it changes'],
    ...options.map(({ name, values, summary }) => [code(`${name}=${values.join('|')}`), summary]),
  ]);

const thresholdsTable = (thresholds: readonly Threshold[]): string =>
  markdownTable(
    [
      ['`--target-option`', 'what the number counts', 'default', 'range'],
      ...thresholds.map(({ name, summary, usual, min, max }) => [
        code(name),
        summary,
        String(usual),
        `${min} to ${max}`,
      ]),
    ],
    [2],
  );

function bugsTable({ bugs }: RegisteredSystem, findings: readonly Finding[]): string {
  const rows = bugs.map(({ name, summary, source }) => {
    const finding = findings.find(({ spec }) => spec.bug === name);
    return [code(name), summary, source, ...(finding === undefined ? ['', '', ''] : columnsOf(finding))];
  });
  const head = ['`--bug`', 'what the node does wrong', 'source', 'found under', 'by clients; by an invariant', 'runs'];
  return markdownTable([head, ...rows], [5]);
}

function columnsOf({ spec, invariant, violation, ...searches }: Finding): readonly string[] {
  const { nemesis, nodes, nemesisIntervalMs, seed } = spec;
  const settings = `${nemesis.join(',')}; ${nodes} nodes, interval ${nemesisIntervalMs / 1000} s, seed ${seed}`;
  return [settings, `${violation?.name ?? 'no'}; ${invariant?.name ?? 'no'}`, medianText(searches)];
}
