/** Serves a stand-in on its own simulated machine, for the whole run. */

import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { protocolOf, type StandIn, type StandInState, standInPorts } from '../../../../harness/systems/stand-ins.ts';
import type { Sandbox } from '../../../pods/sandbox.ts';
import type { SystemSandbox } from '../../../servers/system-node.ts';
import { describeError } from '../../../with-timeout.ts';
import { Incarnation, type Machine } from '../../machine/incarnation.ts';
import { recorderOf } from '../../machine/network/traffic.ts';
import { offload } from '../../nodejs/apis/thread-pool.ts';
import { HttpStandIn } from './http-stand-in.ts';

export function standInSandboxOf(machine: Machine, host: string, standIn: StandIn): SystemSandbox {
  const { world } = machine;
  const protocol = protocolOf(standIn);
  const state: StandInState = { host, calls: [], responses: new Map(), mail: [] };
  const nothing = async (): Promise<undefined> => undefined;
  const never = new Promise<never>(() => {});
  machine.standIn = { host, protocol };

  async function start(): Promise<void> {
    const incarnation = new Incarnation(machine);
    const fail = (error: unknown): void =>
      world.fail(SpecError.invalidDefinition(`the stand-in for ${host} failed: ${describeError(error)}`));
    const log = (line: string): void => recorderOf(incarnation)?.logged(incarnation, line);
    const server =
      standIn === 'smtp'
        ? new (await offload(world.harness, () => import('./inbox.ts'))).Inbox(state, log)
        : new HttpStandIn(state, standIn, fail);
    incarnation.onError = fail;
    for (const port of standInPorts[protocol]) incarnation.after(0, () => server.listen(port));
  }

  const sandbox: Sandbox = {
    start,
    attach: async () => ({ write() {}, ended: never }),
    wait: () => never,
    state: async () => ({ running: true, paused: false, summary: 'running' }),
    // The cluster injects no fault into a stand-in's node.
    create: nothing,
    kill: nothing,
    pause: nothing,
    resume: nothing,
    limitCpu: nothing,
    damage: nothing,
  };
  return { sandbox, standIn: state, hasNoClients: true, upgraded: async () => sandbox, followLogs: nothing };
}
