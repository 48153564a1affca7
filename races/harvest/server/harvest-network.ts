/** Gives the machines of a harvest the addresses that its suite and its server have used. */

import type { Test } from '../../../harness/parts/test.ts';
import { databaseOfNode, urlOf } from '../../../harness/systems/databases.ts';
import { identityPorts, mainPortOf, type ServerDefinition } from '../../../harness/systems/server-definition.ts';
import { unreachedListenerOf } from '../../../runtime/sim/hosting/servers/port-hints.ts';
import { kernelsOf } from '../../../runtime/sim/linux/kernel.ts';
import type { Machine } from '../../../runtime/sim/machine/incarnation.ts';
import { machinesWithEntranceOf } from '../../../runtime/sim/machine/network/entrances.ts';
import { runAs } from '../../../runtime/sim/machine/running.ts';
import type { World } from '../../../runtime/sim/machine/world.ts';
import type { FailedStart } from '../../model/harvest/suite-server.ts';
import type { HarvestSource } from '../../model/request-source.ts';
import { readHarvest } from '../stored-harvest.ts';
import { SuiteEntrance } from './suite-entrance.ts';

const roleOf = (id: string, { roles }: Test) => roles?.find(({ nodes }) => nodes.includes(id));

/** Returns the further names of a database. The target's own names keep their meaning. */
export function followSuite(
  machine: Machine,
  harvest: HarvestSource,
  test: Test,
  system: ServerDefinition,
): readonly string[] {
  const role = roleOf(machine.id, test);
  const ofSuite = runAs(undefined, () => readHarvest(harvest.folder)).server.databases[role?.role ?? ''];
  const { listener } = harvest.adjustments ?? {};
  if (ofSuite !== undefined) {
    const url = urlOf(databaseOfNode(system, machine.id)!, machine.address, identityPorts(system));
    machine.entrance = new SuiteEntrance(url, ofSuite);
    machine.world.stateOf(machinesWithEntranceOf).push(machine);
  } else if (listener !== undefined && role?.hasClients) {
    machine.forwarding = { port: mainPortOf(system, machine.id), to: listener };
  }
  return (ofSuite?.hosts ?? []).filter((host) => !test.nodeIds.includes(host) && !(host in (system.standIns ?? {})));
}

/** Returns undefined unless the node is one of the application. Another copy may have caused the failure of a second one. */
export function failedStartOf(world: World, id: string, test: Test, system: ServerDefinition): FailedStart | undefined {
  const role = roleOf(id, test);
  if (databaseOfNode(system, id) || role?.nodes.length !== 1) return undefined;
  const hasReachedDatabase = world.stateOf(machinesWithEntranceOf).some(({ entrance }) => entrance!.clients.has(id));
  const isNative = world.stateOf(kernelsOf).all.some(({ machine }) => machine.id === id);
  return role.hasClients
    ? { listener: unreachedListenerOf(world, id, mainPortOf(system, id)), hasReachedDatabase, isNative }
    : { workerRole: role.role, hasReachedDatabase, isNative };
}
