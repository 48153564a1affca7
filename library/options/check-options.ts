/** The rows of the option table that only `ftest check` takes. */
import type { OptionDefinition, OptionTable } from './definition.ts';
import * as types from './value-types.ts';

const row = <Value>(group: OptionDefinition['group'], flags: string, type: types.ValueType<Value>, help: string) =>
  ({ flags, type, group, help, commands: ['check'], goesTo: 'command' }) as const;

const fact = <Value>(flags: string, type: types.ValueType<Value>, help: string) => row('What it is', flags, type, help);

export const checkOptions = {
  initial: fact(
    '--initial <value>',
    types.text,
    'what a register or counter holds at first: a value as JSON or EDN, a map with one for each key, or unknown',
  ),
  nilIsUnknown: fact('--nil-is-unknown', types.flag, 'a read of nil says nothing, as in Knossos'),
  observeFailedCas: fact(
    '--observe-failed-cas',
    types.flag,
    'a cas refused with precondition-failed shows that the value was another one',
  ),
  sequentialKeys: fact('--sequential-keys', types.flag, 'each register of an rw-register is sequentially consistent'),
  linearizableKeys: fact(
    '--linearizable-keys',
    types.flag,
    'each register of an rw-register is linearizable; of list-append: each list must be',
  ),
  writesFollowReads: fact(
    '--writes-follow-reads',
    types.flag,
    'a transaction of an rw-register overwrites what it read',
  ),
  inference: {
    ...fact('--no-inference', types.flag, 'of an rw-register infer only what every database promises'),
    default: true,
  },
  order: fact(
    '--order <by>',
    types.oneOf(['line', 'time']),
    'what orders ops: line; or time, where equal times are concurrent (default: line)',
  ),
  merge: fact('--merge', types.flag, 'all files are logs of one run: one history, ordered by time'),
  key: fact(
    '--key <field>',
    types.text,
    'the field that names the object: value, or another such as register (default: key)',
  ),
  total: fact('--total <n>', types.text, 'what the accounts of a bank hold together (default: what most reads show)'),
  accounts: fact(
    '--accounts <list>',
    types.text,
    'the accounts of a bank, as JSON or EDN: [0, 1] (default: those that are read)',
  ),
  negativeBalances: {
    ...fact('--no-negative-balances', types.flag, 'no account of a bank may be overdrawn'),
    default: true,
  },
  leaseMs: fact('--lease <s>', types.duration(86_400), 'seconds for which a lock is held if nobody releases it'),
  fenced: fact('--fenced', types.flag, 'a lock returns tokens that grow'),
  model: row(
    'What it should be',
    '--model <names>',
    types.joined,
    'the consistency model (default: linearizable; for transactions strict-serializable, and there may be several)',
  ),
  budget: row(
    'How far to go',
    '--budget <n>',
    types.integer('configurations', 1, 1e12),
    'how many configurations to search for each key (default: about 4 million); for transactions, edges (300 million)',
  ),
  timeoutMs: row(
    'How far to go',
    '--timeout <s>',
    types.duration(86_400),
    'seconds for each history, then it is unknown',
  ),
  follow: {
    ...row(
      'How far to go',
      '--follow',
      types.flag,
      'judge registers while the history is still written, up to the first violation',
    ),
    goesTo: 'terminal',
  },
  linearization: row('Output', '--linearization', types.flag, 'give an order of the ops that explains a valid history'),
} as const satisfies OptionTable;
