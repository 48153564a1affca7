/** The faults that cannot be injected into simulated programs. This file must not load the simulator. */
import type { FaultName } from '../../../harness/fault.ts';
import type { TestedSystem } from '../../../harness/systems/target-kind.ts';
import { firstPlan } from '../../../harness/systems/validate-target.ts';
import { connectionRefusals } from '../../connection-faults.ts';
import { singleProcessRefusals } from '../../one-process.ts';
import { undeclaredRefusal } from '../../undeclared-faults.ts';

const contractReason = 'only state machines support it';

type Refusals = Readonly<Partial<Record<FaultName, string>>>;

const orderRefusals: Refusals = { 'any-order': contractReason, 'in-order': contractReason };

const maelstromRefusals: Refusals = { ...orderRefusals, ...connectionRefusals };

const serverRefusals: Refusals = {
  duplicate: contractReason,
  reorder: contractReason,
  corrupt: contractReason,
  hold: contractReason,
  release: contractReason,
  ...orderRefusals,
};

export function programRefusalOf(fault: FaultName, system: TestedSystem): string | undefined {
  const hasOneProcess = system.kind !== 'server' || firstPlan(system).processes === undefined;
  return (
    (system.kind === 'program' ? maelstromRefusals : serverRefusals)[fault] ??
    undeclaredRefusal(fault, system) ??
    (hasOneProcess ? singleProcessRefusals[fault] : undefined)
  );
}
