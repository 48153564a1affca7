/** The reasons for which runtimes refuse a fault. Most follow from the needs in its descriptor. */
import { type FaultName, faultsNeeding, type Need } from '../harness/spec/fault.ts';
import type { TestedSystem } from '../harness/systems/target-kind.ts';
import { firstPlan } from '../harness/systems/validate-target.ts';

/** The reason for each refused fault. */
export type Refusals = Readonly<Partial<Record<FaultName, string>>>;

export const refusing = (faults: readonly FaultName[], reason: string): Refusals =>
  Object.fromEntries(faults.map((fault) => [fault, reason]));

/** Refuses the faults that have one of these needs. If a fault has several, the last gives the reason. */
export const lacking = (reasons: Partial<Record<Need, string>>): Refusals =>
  Object.assign({}, ...Object.entries(reasons).map(([need, reason]) => refusing(faultsNeeding(need as Need), reason)));

/** The faults on the connections, system calls, and signals of servers. State machines and programs exchange messages. */
export const nonServerRefusals: Refusals = {
  ...lacking({
    server: 'only third-party servers and stacks support it',
    connections:
      'only third-party servers and stacks have TCP connections for this fault; state machines take --nemesis packet',
    failpoints: 'only third-party servers and stacks have failpoints at system calls; use pause or a disk fault',
  }),
  stop: 'only third-party servers and stacks can be stopped gracefully; use kill',
};

/** Whether a server gets this fault from a proxy. */
export const needsProxy = (f: FaultName): boolean => f === 'delay' || faultsNeeding('connections').includes(f);

const singleProcessRefusals = lacking({
  processes: "this fault needs nodes with several processes: declare the processes in the target's plan",
});

const operationRefusals = lacking({ operations: 'only third-party servers can declare operations' });

/** The faults that need the simulator. */
export const realTimeRefusals: Refusals = {
  ...lacking({
    simulator: 'only the simulator supports it; use --runtime sim',
    failpoints: 'ftest intercepts system calls only in the simulator; use --runtime sim',
    'simulated-state-machine': 'real nodes run in real time and cannot be stepped in any order; use the simulator',
  }),
  'delay-connection': 'a single connection can be delayed only in the simulator; use --runtime sim',
  'ignored-fsync': 'a real disk does not ignore syncs; use the simulator',
};

/** The faults that cannot be injected into real nodes that communicate over TCP. */
export const impossibleFaults: Refusals = {
  ...lacking({ messages: 'the nodes use TCP, which would hide it from them' }),
  ...refusing(['hold', 'release'], 'the kernel can drop packets but cannot hold them; use the simulator'),
  ...realTimeRefusals,
};

/** The faults that only servers can get. */
export const stateMachineRefusals: Refusals = { ...singleProcessRefusals, ...operationRefusals, ...nonServerRefusals };

const contractReason = 'only state machines support it';
const maelstromRefusals: Refusals = { ...lacking({ 'simulated-state-machine': contractReason }), ...nonServerRefusals };
const serverRefusals = lacking({ messages: contractReason, 'simulated-state-machine': contractReason });

/** Returns the reason why a simulated program or server cannot get a fault. */
export const programRefusalOf = (fault: FaultName, system: TestedSystem): string | undefined =>
  (system.kind === 'program' ? maelstromRefusals : serverRefusals)[fault] ?? undeclaredRefusal(fault, system);

/** Returns the reason why `system` lacks something that a fault needs. An unknown system lacks only several processes. */
export function undeclaredRefusal(fault: FaultName, system: TestedSystem | undefined): string | undefined {
  if (fault in singleProcessRefusals) {
    const isDeclared = system?.kind === 'server' && firstPlan(system).processes !== undefined;
    return isDeclared ? undefined : singleProcessRefusals[fault];
  }
  if (system === undefined) return undefined;
  if (faultsNeeding('membership').includes(fault)) {
    const isDeclared = (system.kind === 'state-machine' || system.kind === 'server') && system.membership !== undefined;
    return isDeclared ? undefined : `${system.name} does not support membership changes`;
  }
  if (fault in operationRefusals) {
    const isDeclared = system.kind === 'server' && (system.operations ?? []).length > 0;
    return isDeclared ? undefined : `${system.name} declares no operations`;
  }
  return undefined;
}
