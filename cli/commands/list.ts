/** `ftest list`: everything that can be named on the command line. */

import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import type { FaultName } from '../../harness/fault.ts';
import type { Registry, Workload } from '../../harness/resolved-test.ts';
import { defaultSpec, nodeIdsOf, type RuntimeName, runtimeNames } from '../../harness/spec.ts';
import { canBeInjected } from '../../harness/systems/external-cluster.ts';
import { promisesByChoice } from '../../harness/systems/promises.ts';
import type { RegisteredSystem } from '../../harness/systems/target-kind.ts';
import { describeOptions } from '../../harness/systems/target-options.ts';
import { runtimesFor } from '../../harness/systems/validate-target.ts';
import type { JudgedWorkload } from '../../judging/judge.ts';
import { consistencyModels } from '../../judging/object-workloads.ts';
import { ownJudged } from '../../judging/own-workloads.ts';
import { transactionModelsByName, transactionWorkloads } from '../../judging/transaction-workloads.ts';
import { judgedWorkloads } from '../../judging/workloads.ts';
import { findConfig } from '../../library/config/config.ts';
import type { Options } from '../../library/options/table.ts';
import { builtInTargets, createRegistry, fullTargetName } from '../../library/registry.ts';
import type { Guarantee, Moment } from '../../protocol/system.ts';
import { impossibleFaults } from '../../runtime/pods/impossible-faults.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { type ListKind, listKinds } from '../parsing/command-table.ts';
import { indented, lineWidth, table, wrap } from '../terminal/layout.ts';
import { printJson } from '../terminal/output.ts';

type Row = Readonly<Record<string, string | boolean | readonly string[]>>;

/** Which runtimes can do what, as far as is known without asking this machine: `ftest doctor` asks it. */
async function runtimesByFault({ runtimes }: Registry): Promise<(fault: FaultName) => readonly RuntimeName[]> {
  const sim = await runtimes.get('sim')?.();
  const processes = await runtimes.get('process')?.();
  const isPossible: Readonly<Record<RuntimeName, (fault: FaultName) => boolean>> = {
    sim: (fault) => sim?.refuses(fault) === undefined,
    process: (fault) => processes?.refuses(fault) === undefined,
    docker: (fault) => impossibleFaults[fault] === undefined,
    namespace: (fault) => impossibleFaults[fault] === undefined,
    external: (fault) => canBeInjected(fault),
  };
  return (fault) => runtimeNames.filter((name) => isPossible[name](fault));
}

type RuntimesOf = Awaited<ReturnType<typeof runtimesByFault>>;

const rowsOf: Readonly<
  Record<ListKind, (registry: Registry, runtimesFor: RuntimesOf, own: readonly JudgedWorkload[]) => Row[]>
> = {
  targets: ({ targets }) =>
    [...targets.values()].map((target) => {
      const { name, services, defaultWorkload, bugs, promises, summary } = target;
      return {
        name,
        services,
        workload: defaultWorkload,
        runtimes: runtimesOf(target),
        options: describeOptions(target),
        moments: target.kind !== 'state-machine' ? [] : (target.moments ?? []).map(describeMoment),
        bugs: String(bugs.length),
        promises: promisesByFaults(promises),
        limits: limitsOf(target).map(([choice, words]) => `with ${choice} ${words}`),
        ...(target.kind !== 'state-machine' && target.untested ? { untested: true } : {}),
        summary,
      };
    }),
  workloads: ({ workloads, targets }) =>
    [...workloads.values()].map(({ name, service, summary }) => ({
      name,
      service,
      targets: [...targets.values()].filter(({ services }) => services.includes(service)).map((target) => target.name),
      summary,
    })),
  nemeses: ({ nemeses }, runtimesFor) =>
    [...nemeses.values()].map(({ name, faults, summary }) => ({
      name,
      faults,
      runtimes: runtimeNames.filter((runtime) => faults.every((fault) => runtimesFor(fault).includes(runtime))),
      summary,
    })),
  promises: ({ targets, workloads }) =>
    [...workloads.values()].map((workload) => ({
      name: workload.name,
      ...Object.fromEntries([...targets.values()].map((target) => [target.name, promised(workload, target)])),
    })),
  bugs: ({ targets }) =>
    [...targets.values()].flatMap(({ name: target, bugs }) =>
      bugs.map(({ name, source, summary }) => ({ name, target, source, summary })),
    ),
  marks: ({ targets }) =>
    [...targets.values()].flatMap((target) =>
      Object.entries(target.kind !== 'state-machine' ? {} : target.marks).map(([name, summary]) => ({
        name,
        target: target.name,
        summary,
      })),
    ),
  models: (_registry, _runtimesFor, own) => [
    ...consistencyModels.map(({ name, workloads = ['every object'], summary }) => ({
      name,
      kind: 'of objects',
      workloads,
      ops: [],
      summary,
    })),
    ...transactionModelsByName().map(({ name, aliases, summary }) => ({
      name,
      kind: 'of transactions',
      workloads: transactionWorkloads.map((workload) => workload.name),
      ops: [],
      summary: aliases.length === 0 ? summary : `${summary} Also ${aliases.join(', ')}.`,
    })),
    ...[...judgedWorkloads.values(), ...own].map(({ name, kind, fs, summary }) => ({
      name,
      kind,
      workloads: [name],
      ops: fs,
      summary,
    })),
  ],
};

/** `election (A node has just won an election)`. */
const describeMoment = ({ name, summary }: Moment): string => `${name} (${summary.replace(/\.$/, '')})`;

function runtimesOf(target: RegisteredSystem): readonly RuntimeName[] {
  const isCustomStateMachine = target.kind === 'state-machine' && !builtInTargets.has(target.name);
  return runtimesFor(target).filter((name) => name !== 'docker' || !isCustomStateMachine);
}

/** Of the workload's checks on the target, under which faults all of them hold; empty where it does not offer the service. */
function promised(workload: Workload, { name, services, promises }: RegisteredSystem): string {
  if (!services.includes(workload.service)) return '';
  const spec = defaultSpec(name, workload.name, 0);
  const { checkers } = workload.create({ spec, nodeIds: nodeIdsOf(spec) });
  const faults = checkers.map((checker) => {
    const under = promises.filter(({ property }) => property === checker.name).map((promise) => promise.under);
    return under.length === 0 ? 'nothing' : under.map(faultsInShort).join(' or ');
  });
  return [...new Set(faults)].join('; ');
}

/** `linearizable, recovery under all faults`: those that hold under the same faults together. */
function promisesByFaults(promises: readonly Guarantee[]): readonly string[] {
  const properties = new Map<string, string[]>();
  for (const { property, under } of promises) {
    const faults = faultsOf(under);
    properties.set(faults, [...(properties.get(faults) ?? []), property]);
  }
  return [...properties].map(([faults, names]) => `${names.join(', ')} under ${faults}`);
}

/** By choice of an option, what a reference system promises then in place of the usual, and why no more. */
function limitsOf(target: RegisteredSystem): readonly (readonly [string, string])[] {
  if (target.kind !== 'state-machine') return [];
  const isLimited = ({ under }: Guarantee): boolean => under !== 'all';
  return [...promisesByChoice(target)].flatMap(([choice, changed]) => {
    const promises = changed.filter(isLimited);
    const reasons = new Set(promises.flatMap(({ except }) => except ?? []));
    const words = [promisesByFaults(promises).join('; '), ...reasons].join(': ');
    return promises.length === 0 ? [] : [[choice, words] as const];
  });
}

const faultsOf = (under: Guarantee['under']): string =>
  under === 'all'
    ? 'all faults but damage to files'
    : under === 'never'
      ? 'no circumstances'
      : under.length === 0
        ? 'no fault'
        : under.join(' and ');

/** As in a cell of a table of them. */
const faultsInShort = (under: Guarantee['under']): string =>
  typeof under === 'string' ? under : under.length === 0 ? 'none' : under.join(', ');

/** Prints one kind, or all of them; of all targets, or of one. */
export async function listCommand(
  kind: ListKind | undefined,
  target: string | undefined,
  options: Options<'list'>,
): Promise<ExitCode> {
  const config = await findConfig(options.config);
  const all = createRegistry({ own: config ?? {} });
  const registry = target === undefined ? all : onlyOf(all, kind, target);
  const kinds = kind === undefined ? listKinds : [kind];
  const runtimesFor = await runtimesByFault(registry);
  const own = [...ownJudged(config?.workloads ?? [], config?.models ?? []).values()];
  const listed = kinds.map((each) => [each, rowsOf[each](registry, runtimesFor, own)] as const);
  if (options.json) printJson(Object.fromEntries(listed));
  else printTables(listed, registry);
  return exitCodes.valid;
}

/** The registry as if there were no other target. */
function onlyOf(registry: Registry, kind: ListKind | undefined, name: string): Registry {
  if (kind === 'nemeses' || kind === 'models') {
    throw new BadInput(`${kind} are the same for all targets: leave out "${name}"`);
  }
  const target = registry.targets.get(fullTargetName(name));
  if (target === undefined) throw new BadInput(unknownName('target', name, registry.targets.keys()));
  const workloads = [...registry.workloads].filter(([, { service }]) => target.services.includes(service));
  return { ...registry, targets: new Map([[target.name, target]]), workloads: new Map(workloads) };
}

/** What people read of each kind, at most `width` characters wide. */
const textOf: Readonly<Record<ListKind, (rows: readonly Row[], width: number, registry: Registry) => string>> = {
  targets: (rows, width) => {
    const untested = rows.filter((row) => row.untested).map((row) => indented(describeTarget(row, width - 2)));
    return [
      ...rows.filter((row) => !row.untested).map((row) => describeTarget(row, width)),
      ...(untested.length === 0 ? [] : ['Untested targets (never run against a real server)', ...untested]),
    ].join('\n\n');
  },
  workloads: (rows, width) =>
    table(
      rows.map((row) => [
        text(row, 'name'),
        `${text(row, 'summary')} Service ${text(row, 'service')}, of ${text(row, 'targets') || 'no target'}.`,
      ]),
      width,
    ),
  nemeses: (rows, width) =>
    table(
      rows.map((row) => [
        text(row, 'name'),
        `${text(row, 'summary')} Faults: ${text(row, 'faults')}. Runtimes: ${text(row, 'runtimes')}.`,
      ]),
      width,
    ),
  promises: (rows, width, { targets }) =>
    [
      ...wrap(
        'Where all checks of a workload hold: under every fault but damage to files, or under those in brackets.',
        width,
      ),
      table(
        rows.map((row) => [text(row, 'name'), promisedBy(row)]),
        width,
      ),
      ...[...targets.values()].flatMap((target) => describeLimits(target, width)),
    ].join('\n'),
  bugs: (rows, width) => inSections(rows, 'target', width, (row) => `${text(row, 'summary')} ${text(row, 'source')}.`),
  marks: (rows, width) => inSections(rows, 'target', width, (row) => text(row, 'summary')),
  models: (rows, width) =>
    inSections(rows, 'kind', width, (row) => {
      const ops = text(row, 'ops');
      return ops === '' ? text(row, 'summary') : `${text(row, 'summary')} Ops: ${ops}.`;
    }),
};

const text = (row: Row, field: string): string => [row[field] ?? ''].flat().join(', ');

function describeTarget(row: Row, width: number): string {
  const { name, summary, untested: _, ...fields } = row;
  const known = Object.keys(fields).filter((field) => text(row, field) !== '');
  const details = table(
    known.map((field) => [field, text(row, field)]),
    width - 2,
  );
  return [String(name), indented([...wrap(String(summary), width - 2), details].join('\n'))].join('\n');
}

function describeLimits(target: RegisteredSystem, width: number): readonly string[] {
  const lines = limitsOf(target).flatMap(([choice, words]) => [choice, indented(wrap(words, width - 4).join('\n'))]);
  return lines.length === 0 ? [] : [`\n${target.name} promises less with --target-option`, indented(lines.join('\n'))];
}

/** `raft, paxos, three-phase-commit (kill, bump)`. */
const promisedBy = ({ name, ...targets }: Row): string =>
  Object.entries(targets)
    .filter(([, faults]) => faults !== '')
    .map(([target, faults]) => (faults === 'all' ? target : `${target} (${faults})`))
    .join(', ');

/** Rows that have a field in common under its value. */
function inSections(rows: readonly Row[], field: string, width: number, describe: (row: Row) => string): string {
  const titles = [...new Set(rows.map((row) => text(row, field)))];
  return titles
    .map((title) => {
      const cells = rows.filter((row) => text(row, field) === title).map((row) => [text(row, 'name'), describe(row)]);
      return `${sectionTitles[title] ?? title}\n${indented(table(cells, width - 2))}`;
    })
    .join('\n\n');
}

/** Of the kinds of models; the others speak for themselves. */
const sectionTitles: Readonly<Record<string, string>> = {
  'of objects': 'consistency models of objects',
  'of transactions': 'consistency models of transactions',
  object: 'objects, each a --workload of ftest check',
  transactions: 'transactions, each a --workload of ftest check',
  classic: "Jepsen's other checks, each a --workload of ftest check",
};

function printTables(all: readonly (readonly [ListKind, readonly Row[]])[], registry: Registry): void {
  const width = lineWidth();
  const tables = all.map(([kind, rows]) => {
    const body = textOf[kind](rows, all.length === 1 ? width : width - 2, registry);
    return all.length === 1 ? body : `${kind.toUpperCase()}\n${indented(body)}`;
  });
  process.stdout.write(`${tables.join('\n\n')}\n`);
}
