/** Decides which faults cannot be injected into pods, in general or because of the system or the kernel. */

import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import type { Test } from '../../../harness/parts/test.ts';
import { type FaultName, isClockFault } from '../../../harness/spec/fault.ts';
import { hasDistinctPorts, sharesLocalhost } from '../../../harness/systems/localhost.ts';
import { textOfPlan } from '../../../harness/systems/plan-text.ts';
import type { ServerDefinition } from '../../../harness/systems/server-definition.ts';
import type { TestedSystem } from '../../../harness/systems/target-kind.ts';
import { firstPlan, plansOf } from '../../../harness/systems/validate-target.ts';
import { diskFaults } from '../../disk/node-disk.ts';
import { faketimePackage, findLibfaketime } from '../../installed.ts';
import { impossibleFaults, needsProxy, nonServerRefusals, undeclaredRefusal } from '../../refusals.ts';
import { missingDiskPrerequisite } from '../fuse-disk/prerequisites.ts';
import { type Kernel, kernelRefusal, missingFeature } from './kernel.ts';

const thirdPartyClockReason =
  "the target reads the machine's clock; clock faults need a state machine or a plan with clock: 'libfaketime'";

/** Returns the reason why a third-party system cannot get a fault that a state machine's host would inject. */
function thirdPartyRefusal(fault: FaultName, { redirect }: Kernel, system: ServerDefinition): string | undefined {
  if (needsProxy(fault)) {
    if (system.peerPorts.length === 0 && system.stack === undefined)
      return 'the target does not declare the peerPorts on which its nodes communicate; --runtime sim does not need them';
    return missingFeature('nftables redirects', redirect);
  }
  if (fault === 'strobe')
    return "libfaketime's clock cannot be updated fast enough; only state machines support strobe";
  if (!isClockFault(fault)) return undefined;
  if (system.databases !== undefined) return 'the clocks of its databases can be changed only with --runtime sim';
  if (firstPlan(system).clock === undefined) return thirdPartyClockReason;
  return findLibfaketime() === undefined ? `libfaketime is missing: apt-get install ${faketimePackage}` : undefined;
}

/** Returns the reason why a system's volumes cannot be placed on faulty disks. */
function diskRefusal(system: ServerDefinition): string | undefined {
  if (system.databases === undefined && (firstPlan(system).volumes ?? []).length === 0)
    return "the target's plan has no volumes to place on a faulty disk";
  const missing = missingDiskPrerequisite();
  return missing === undefined ? undefined : `disk faults need ${missing}`;
}

/** Returns the reason why a fault cannot be injected into a system's pods on this kernel, or undefined if it can. */
export function refusalOf(fault: FaultName, kernel: Kernel, system: TestedSystem | undefined): string | undefined {
  const server = system?.kind === 'server' ? system : undefined;
  if (server?.stack !== undefined && (diskFaults.has(fault) || isClockFault(fault) || fault === 'upgrade')) {
    const remedy = fault === 'upgrade' ? 'define the target with defineTarget instead' : 'use --runtime sim';
    return `a stack's clocks, disks, and images belong to Compose; ${remedy}`;
  }
  if (server !== undefined && diskFaults.has(fault)) return diskRefusal(server);
  const refusal = server === undefined ? nonServerRefusals[fault] : thirdPartyRefusal(fault, kernel, server);
  return impossibleFaults[fault] ?? undeclaredRefusal(fault, system) ?? refusal ?? kernelRefusal(fault, kernel);
}

/** Throws a SpecError if the nodes have ports for one machine, and no plan has a node's address. They could not find each other. */
export function checkSeparateNetworks({ system, spec, nodeIds }: Test): void {
  if (system.kind !== 'server' || !system.fixedPorts) return;
  if (!sharesLocalhost(system, nodeIds) || !hasDistinctPorts(system, nodeIds)) return;
  const plans = [...plansOf(system, spec)].map(([, plan]) => plan);
  // `plansOf` gives the nodes addresses in 192.0.2.0/24.
  const nodeAddress = new RegExp(`192\\.0\\.2\\.|\\b(?:${nodeIds.join('|')}):\\d+(?![\\d.])`);
  // An image may have the addresses in its own files.
  if (plans.some((plan) => nodeAddress.test(textOfPlan(plan)) || (plan.image && !('programs' in plan.image)))) return;
  throw SpecError.unsupported(
    `the nodes of ${system.name} share localhost, but --runtime ${spec.runtime} gives each a network of its own: use --runtime sim or process, or put the nodes' addresses in their commands`,
  );
}
