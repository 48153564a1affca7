/** The rows of the option table that only `ftest check` takes. */

import * as types from '../../harness/options/value-types.ts';
import type { OptionDefinition, OptionTable } from './definition.ts';

const row = <Value>(group: OptionDefinition['group'], flags: string, type: types.ValueType<Value>, help: string) =>
  ({ flags, type, group, help, commands: ['check'] }) as const;

const hint = <Value>(flags: string, type: types.ValueType<Value>, help: string) => row('History', flags, type, help);

export const checkOptions = {
  initial: hint(
    '--initial <value>',
    types.text,
    'the initial value of registers and counters: a JSON or EDN value, a map from keys to values, or unknown',
  ),
  nilIsUnknown: hint('--nil-is-unknown', types.flag, 'ignore reads of nil, as Knossos does'),
  observeFailedCas: hint(
    '--observe-failed-cas',
    types.flag,
    'treat a cas that failed with precondition-failed as evidence that the value differed',
  ),
  sequentialKeys: hint('--sequential-keys', types.flag, 'rw-register: assume that each key is sequentially consistent'),
  linearizableKeys: hint(
    '--linearizable-keys',
    types.flag,
    'rw-register: assume that each key is linearizable; list-append: require it',
  ),
  writesFollowReads: hint(
    '--writes-follow-reads',
    types.flag,
    'rw-register: assume that a transaction overwrites the version that it read',
  ),
  inference: {
    ...hint('--no-inference', types.flag, 'rw-register: infer only the version orders that hold in every database'),
    default: true,
  },
  order: hint(
    '--order <by>',
    types.oneOf(['line', 'time']),
    'order ops by line or by time; ops with equal times are concurrent (default: line)',
  ),
  merge: hint('--merge', types.flag, 'merge all files into one history, ordered by time'),
  key: hint(
    '--key <field>',
    types.text,
    'the field that identifies the object, such as value or register (default: key)',
  ),
  total: hint('--total <n>', types.text, 'bank: the sum of all balances (default: the sum in most reads)'),
  accounts: hint(
    '--accounts <list>',
    types.text,
    'bank: the accounts, such as [0, 1] (default: the accounts that are read)',
  ),
  negativeBalances: {
    ...hint('--no-negative-balances', types.flag, 'bank: report overdrawn accounts'),
    default: true,
  },
  leaseMs: hint('--lease <s>', types.duration(86_400), 'lock-ownership: the time after which a lock expires'),
  fenced: hint('--fenced', types.flag, 'lock-ownership: require increasing fencing tokens'),
  model: row(
    'Model',
    '--model <names>',
    types.joined,
    'the consistency model; transactions take several (default: linearizable, or strict-serializable for transactions)',
  ),
  budget: row(
    'Limits',
    '--budget <n>',
    types.integer('steps', 1, 1e12),
    'the steps after which a search ends as unknown: configurations (default: 4 million, plus 250 per op if linearizable), or edge visits for transactions (300 million)',
  ),
  timeoutMs: row(
    'Limits',
    '--timeout <s>',
    types.duration(86_400),
    'the time limit for each history, after which it is unknown',
  ),
  follow: {
    ...row(
      'Limits',
      '--follow',
      types.flag,
      'check a register history while it is being written, and stop at the first violation',
    ),
    goesTo: 'terminal',
  },
  linearization: row('Output', '--linearization', types.flag, 'print an order of the ops that proves a valid verdict'),
} as const satisfies OptionTable;
