/** Gives the machines of a harvest the addresses that its suite and its server have used. */

import type { Test } from '../../../harness/parts/test.ts';
import { databaseOfNode, urlOf } from '../../../harness/systems/databases.ts';
import { identityPorts, mainPortOf, type ServerDefinition } from '../../../harness/systems/server-definition.ts';
import { unreachedListenerOf } from '../../../runtime/sim/hosting/servers/port-hints.ts';
import { kernelsOf } from '../../../runtime/sim/linux/kernel.ts';
import type { Machine } from '../../../runtime/sim/machine/incarnation.ts';
import { DatabaseEntrance, harvestedDatabasesOf } from '../../../runtime/sim/machine/network/entrances.ts';
import { runAs } from '../../../runtime/sim/machine/running.ts';
import type { World } from '../../../runtime/sim/machine/world.ts';
import type { FailedStart, SuiteDatabase } from '../../model/harvest/suite-server.ts';
import { readHarvest } from '../stored-harvest.ts';

const roleOf = (id: string, { roles }: Test) => roles?.find(({ nodes }) => nodes.includes(id));

function suiteDatabaseOf(machine: Machine, test: Test): SuiteDatabase | undefined {
  const { source } = test.spec.trial ?? {};
  if (source?.kind !== 'harvest') return undefined;
  return runAs(undefined, () => readHarvest(source.folder)).server.databases[roleOf(machine.id, test)?.role ?? ''];
}

/** Returns the further names of a database. The target's own names keep their meaning. */
export const suiteHostsOf = (machine: Machine, test: Test, { standIns = {} }: ServerDefinition): readonly string[] =>
  (suiteDatabaseOf(machine, test)?.hosts ?? []).filter((host) => !test.nodeIds.includes(host) && !(host in standIns));

export function followSuite(machine: Machine, test: Test, system: ServerDefinition): void {
  const { source } = test.spec.trial ?? {};
  if (source?.kind !== 'harvest') return;
  const ofSuite = suiteDatabaseOf(machine, test);
  const { listener } = source.adjustments ?? {};
  if (ofSuite !== undefined) {
    const url = urlOf(databaseOfNode(system, machine.id)!, machine.address, identityPorts(system));
    machine.entrance = new DatabaseEntrance(url, ofSuite);
    machine.world.stateOf(harvestedDatabasesOf).push(machine);
  } else if (listener !== undefined && roleOf(machine.id, test)?.hasClients) {
    machine.forwarding = { port: mainPortOf(system, machine.id), to: listener };
  }
}

/** Returns undefined unless the node is one of a harvest's application. Another copy may have caused the failure of a second one. */
export function failedStartOf(world: World, id: string, test: Test, system: ServerDefinition): FailedStart | undefined {
  const role = roleOf(id, test);
  if (test.spec.trial?.source.kind !== 'harvest' || databaseOfNode(system, id) || role?.nodes.length !== 1)
    return undefined;
  const hasReachedDatabase = world.stateOf(harvestedDatabasesOf).some(({ entrance }) => entrance!.clients.has(id));
  const isNative = world.stateOf(kernelsOf).all.some(({ machine }) => machine.id === id);
  return role.hasClients
    ? { listener: unreachedListenerOf(world, id, mainPortOf(system, id)), hasReachedDatabase, isNative }
    : { workerRole: role.role, hasReachedDatabase, isNative };
}
