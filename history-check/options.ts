/** Options that describe a history, and the workloads to which each applies. */
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { displayList } from '../history/display.ts';

interface Option {
  readonly flag: string;
  readonly workloads: readonly string[];
}

const registerWorkloads = ['register', 'cas-register', 'multi-register'];

/** The options, keyed by their names in the library. */
const options: Readonly<Record<string, Option>> = {
  initial: {
    flag: '--initial',
    workloads: [...registerWorkloads, 'rw-register', 'counter', 'counter-bounds', 'causal'],
  },
  nilReadIsUnknown: { flag: '--nil-is-unknown', workloads: [...registerWorkloads, 'causal'] },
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

/** Whether messages name options by their command-line flags or by their library fields. */
export type Spelling = 'flags' | 'fields';

/** Throws BadInput if an option does not apply to the workload. */
export function checkOptions(fields: readonly string[], workload: string, spelling: Spelling): void {
  for (const field of fields) {
    const option = options[field]!;
    if (option.workloads.includes(workload)) continue;
    const name = spelling === 'flags' ? option.flag : field;
    throw BadInput.conflict(`${name} applies to ${displayList(option.workloads)}, not to ${workload}`);
  }
}

/** The names of these options in the library. */
export const factNames: readonly string[] = Object.keys(options);
