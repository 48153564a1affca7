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

/** Returns the entry of `choices` for a service. Throws a RangeError that names `target` if there is none. */
export function forService<T>(target: string, service: ServiceName, choices: ReadonlyMap<ServiceName, T>): T {
  const choice = choices.get(service);
  if (choice !== undefined) return choice;
  const supported = `${choices.size > 1 ? 'one of ' : ''}${[...choices.keys()].join(', ')}`;
  throw new RangeError(`${target} does not support the service ${service}; use ${supported}`);
}

export const machineFor = (target: string, service: ServiceName): StateMachine => forService(target, service, machines);
