/** What callers may say of a history beyond its ops, each with the workloads that it is about. */
import type { BankOptions } from '../checkers/properties/bank.ts';
import type { LockOwnershipOptions } from '../checkers/properties/lock-ownership.ts';
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { displayList } from '../history/display.ts';
import type { Value } from '../history/value.ts';

/** Options of checkers that define their own properties. */
export interface PropertyOptions extends BankOptions, LockOwnershipOptions {
  /** What is there at first. */
  readonly initial?: Value;
}

interface Option {
  readonly flag: string;
  readonly workloads: readonly string[];
}

const registers = ['register', 'cas-register', 'multi-register'];

/** By their names in the library. */
const options: Readonly<Record<string, Option>> = {
  initial: { flag: '--initial', workloads: [...registers, 'rw-register', 'counter', 'counter-bounds', 'causal'] },
  nilReadIsUnknown: { flag: '--nil-is-unknown', workloads: [...registers, 'causal'] },
  sequentialKeys: { flag: '--sequential-keys', workloads: ['rw-register'] },
  linearizableKeys: { flag: '--linearizable-keys', workloads: ['rw-register', 'list-append'] },
  writesFollowReads: { flag: '--writes-follow-reads', workloads: ['rw-register'] },
  inference: { flag: '--no-inference', workloads: ['rw-register'] },
  total: { flag: '--total', workloads: ['bank'] },
  accounts: { flag: '--accounts', workloads: ['bank'] },
  negativeBalances: { flag: '--no-negative-balances', workloads: ['bank'] },
  leaseNs: { flag: '--lease', workloads: ['lock-ownership'] },
  fenced: { flag: '--fenced', workloads: ['lock-ownership'] },
};

/** Whether callers name options by their flags, or by the fields of the library. */
export type Spelling = 'flags' | 'fields';

/** Refuses options that are not about this workload. */
export function checkOptions(fields: readonly string[], workload: string, spelling: Spelling): void {
  for (const field of fields) {
    const option = options[field]!;
    if (option.workloads.includes(workload)) continue;
    const name = spelling === 'flags' ? option.flag : field;
    throw new BadInput(`${name} is about ${displayList(option.workloads)}, not about ${workload}`);
  }
}

/** The names of these options in the library. */
export const historyFacts: readonly string[] = Object.keys(options);
