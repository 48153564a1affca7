/** The state machines that a protocol can replicate, by service name. */
import type { ServiceName } from '../../../node-contract/service.ts';
import { bankMachine } from './bank.ts';
import { consensusMachine } from './consensus.ts';
import { counterMachine } from './counter.ts';
import { lockMachine } from './lock.ts';
import { logMachine } from './log.ts';
import type { StateMachine } from './machine.ts';
import { queueMachine } from './queue.ts';
import { registerMachine } from './register.ts';
import { rowsMachine } from './rows.ts';
import { setMachine } from './set.ts';
import { txnMachine } from './txn.ts';
import { uniqueIdsMachine } from './unique-ids.ts';

// The cast erases each machine's private state type.
const all = [
  registerMachine,
  txnMachine,
  bankMachine,
  queueMachine,
  setMachine,
  counterMachine,
  lockMachine,
  uniqueIdsMachine,
  rowsMachine,
  logMachine,
  consensusMachine,
] as readonly unknown[] as readonly (StateMachine & { readonly name: ServiceName })[];

export const machines: ReadonlyMap<ServiceName, StateMachine> = new Map(all.map((machine) => [machine.name, machine]));

/** Returns the state machine for a service. Throws a RangeError that names `target` if there is none. */
export function machineFor(target: string, service: ServiceName): StateMachine {
  const machine = machines.get(service);
  if (machine !== undefined) return machine;
  throw new RangeError(
    `${target} does not support the service ${service}; use one of ${[...machines.keys()].join(', ')}`,
  );
}
