/** The catalog that `ftest list` prints: every name that the command line accepts, with its details. */

import { groupBy } from '../../checkers/group-by.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { guaranteesByOption } from '../../harness/parts/guarantees.ts';
import type { Workload } from '../../harness/parts/test-parts.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import type { FaultName } from '../../harness/spec/fault.ts';
import { defaultSpec, nodeIdsOf, type RuntimeName, runtimeNames } from '../../harness/spec/spec.ts';
import { canBeInjected } from '../../harness/systems/external-cluster.ts';
import type { RegisteredSystem } from '../../harness/systems/target-kind.ts';
import { describeOptions } from '../../harness/systems/target-options.ts';
import { runtimesFor } from '../../harness/systems/validate-target.ts';
import { customCheckableWorkloads } from '../../history-check/custom-workloads.ts';
import type { CheckableWorkload } from '../../history-check/history-checker.ts';
import { consistencyModels } from '../../history-check/object-workloads.ts';
import { transactionModelsByName, transactionWorkloads } from '../../history-check/transaction-workloads.ts';
import { checkableWorkloads } from '../../history-check/workloads.ts';
import type { Guarantee, Trigger } from '../../node-contract/system.ts';
import { impossibleFaults, realTimeRefusals } from '../../runtime/refusals.ts';
import { type ListKind, listKinds } from '../command-names.ts';
import { findConfig } from '../config/config.ts';
import { builtInTargets, createRegistry, fullTargetName } from '../registry.ts';

/** One entry, with the fields that `--json` prints. */
export type Row = Readonly<Record<string, string | boolean | readonly string[]>>;

/** The entries of each requested kind. */
export type Catalog = ReadonlyMap<ListKind, readonly Row[]>;

/** Whether each runtime can inject a fault into some kind of target. `ftest doctor` checks this machine. */
const canInject: Readonly<Record<RuntimeName, (fault: FaultName) => boolean>> = {
  sim: () => true,
  process: (fault) => !(fault in realTimeRefusals),
  docker: (fault) => !(fault in impossibleFaults),
  namespace: (fault) => !(fault in impossibleFaults),
  external: (fault) => canBeInjected(fault),
};

const rowsOf: Readonly<Record<ListKind, (registry: Registry, custom: readonly CheckableWorkload[]) => Row[]>> = {
  targets: ({ targets }) =>
    [...targets.values()].map((target) => {
      const { name, services, defaultWorkload, bugs, guarantees, summary } = target;
      return {
        name,
        services,
        workload: defaultWorkload,
        runtimes: runtimesOf(target),
        options: describeOptions(target),
        triggers: target.kind !== 'state-machine' ? [] : (target.triggers ?? []).map(describeTrigger),
        operations: target.kind !== 'server' ? [] : (target.operations ?? []).map(({ name }) => name),
        bugs: String(bugs.length),
        guarantees: guaranteesByFaults(guarantees),
        limits: knownLimitationsOf(target).map(([choice, words]) => `with ${choice}: ${words}`),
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
  nemeses: ({ nemeses }) =>
    [...nemeses.values()].map(({ name, faults, summary }) => ({
      name,
      faults,
      runtimes: runtimeNames.filter((runtime) => faults.every(canInject[runtime])),
      summary,
    })),
  guarantees: ({ targets, workloads }) =>
    [...workloads.values()].map((workload) => ({
      name: workload.name,
      ...Object.fromEntries([...targets.values()].map((target) => [target.name, toleratedFaults(workload, target)])),
    })),
  bugs: ({ targets }) =>
    [...targets.values()].flatMap(({ name: target, bugs }) =>
      bugs.map(({ name, source, summary }) => ({ name, target, source, summary })),
    ),
  coveragePoints: ({ targets }) =>
    [...targets.values()].flatMap((target) =>
      Object.entries(target.kind !== 'state-machine' ? {} : target.coveragePoints).map(([name, summary]) => ({
        name,
        target: target.name,
        summary,
      })),
    ),
  models: (_registry, custom) => [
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
    ...[...checkableWorkloads.values(), ...custom].map(({ name, kind, fs, summary }) => ({
      name,
      kind,
      workloads: [name],
      ops: fs,
      summary,
    })),
  ],
};

const describeTrigger = ({ name, summary }: Trigger): string => `${name} (${summary.replace(/\.$/, '')})`;

function runtimesOf(target: RegisteredSystem): readonly RuntimeName[] {
  const isCustomStateMachine = target.kind === 'state-machine' && !builtInTargets.has(target.name);
  return runtimesFor(target).filter((name) => name !== 'docker' || !isCustomStateMachine);
}

/** The faults under which the target passes the workload's checkers, or '' if it lacks the workload's service. */
function toleratedFaults(workload: Workload, { name, services, guarantees }: RegisteredSystem): string {
  if (!services.includes(workload.service)) return '';
  const spec = defaultSpec(name, workload.name, 0);
  const { checkers } = workload.create({ spec, nodeIds: nodeIdsOf(spec) });
  const faults = checkers.map((checker) => {
    const under = guarantees.filter(({ property }) => property === checker.name).map((guarantee) => guarantee.under);
    return under.length === 0 ? 'nothing' : under.map(formatFaultsBriefly).join(' or ');
  });
  return [...new Set(faults)].join('; ');
}

/** Groups guarantees by their faults, as in `linearizable, recovery under all faults`. */
function guaranteesByFaults(guarantees: readonly Guarantee[]): readonly string[] {
  const groups = groupBy(guarantees, ({ under }) => formatFaults(under));
  return [...groups].map(([faults, group]) => `${group.map(({ property }) => property).join(', ')} ${faults}`);
}

/** The option values that weaken a reference target's guarantees, each with the weaker guarantees and the reason. */
function knownLimitationsOf(target: RegisteredSystem): readonly (readonly [string, string])[] {
  if (target.kind !== 'state-machine') return [];
  const isLimited = ({ under }: Guarantee): boolean => under !== 'all';
  return [...guaranteesByOption(target)].flatMap(([choice, changed]) => {
    const guarantees = changed.filter(isLimited);
    const reasons = new Set(guarantees.flatMap(({ except }) => except ?? []));
    const words = [guaranteesByFaults(guarantees).join('; '), ...[...reasons].map((reason) => `(${reason})`)].join(' ');
    return guarantees.length === 0 ? [] : [[choice, words] as const];
  });
}

function formatFaults(under: Guarantee['under']): string {
  if (under === 'all') return 'under all faults except file damage';
  if (under === 'never') return 'not guaranteed';
  return under.length === 0 ? 'only without faults' : `under ${under.join(', ')}`;
}

const formatFaultsBriefly = (under: Guarantee['under']): string =>
  typeof under === 'string' ? under : under.length === 0 ? 'none' : under.join(', ');

/**
 * Lists one kind of entry, or all kinds. `name` selects a workload, nemesis, or model if the kind has one of that name,
 * and otherwise the entries that belong to the target of that name. Throws a BadInput if it does neither.
 */
export async function list(kind?: ListKind, name?: string, configFile?: string): Promise<Catalog> {
  const config = await findConfig(configFile);
  const all = createRegistry({ custom: config ?? {} });
  const custom = [...customCheckableWorkloads(config?.workloads ?? [], config?.models ?? []).values()];
  const catalogOf = (registry: Registry): Catalog =>
    new Map((kind === undefined ? listKinds : [kind]).map((each) => [each, rowsOf[each](registry, custom)]));
  if (name === undefined) return catalogOf(all);
  const target = all.targets.get(fullTargetName(name));
  if (target !== undefined && kind !== 'nemeses' && kind !== 'models') {
    const workloads = [...all.workloads].filter(([, { service }]) => target.services.includes(service));
    return catalogOf({ ...all, targets: new Map([[target.name, target]]), workloads: new Map(workloads) });
  }
  const noun = kind && singulars[kind];
  const rows = noun === undefined ? [] : rowsOf[kind!](all, custom);
  const named = rows.filter((row) => row.name === name);
  if (named.length > 0) return new Map([[kind!, named]]);
  const names = noun === undefined ? all.targets.keys() : rows.map((row) => String(row.name));
  throw BadInput.unknownName(unknownName(noun ?? 'target', name, names));
}

const singulars: Partial<Record<ListKind, string>> = { workloads: 'workload', nemeses: 'nemesis', models: 'model' };
