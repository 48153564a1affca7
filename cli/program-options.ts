/** The options of `ftest --bin PROGRAM`: Maelstrom's by their names, with its defaults, and those of any run. */
import { Command, Option } from '@commander-js/extra-typings';
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import {
  type Concurrency,
  concurrency,
  joined,
  milliseconds,
  oneOf,
  wholeNumber,
} from '../library/options/arguments.ts';
import type { RunOptions } from './program.ts';

export interface ProgramOptions extends Omit<RunOptions, 'nodes' | 'opTimeout'> {
  readonly bin: string;
  /** How many, or their names. */
  readonly nodes?: number | readonly string[] | undefined;
  /** The names given by `--node`. */
  readonly node?: readonly string[] | undefined;
  readonly nodesFile?: string | undefined;
  readonly nodeCount?: number | undefined;
  /** In milliseconds. */
  readonly opTimeout?: number | undefined;
  readonly topology?: string | undefined;
  /** In milliseconds. */
  readonly latency?: number | undefined;
  readonly latencyDist?: string | undefined;
  readonly pLoss?: number | undefined;
  readonly availability?: number | 'total' | undefined;
  readonly consistencyModels?: string | undefined;
  readonly logStderr?: true | undefined;
  readonly logNetSend?: true | undefined;
  readonly logNetRecv?: true | undefined;
  /** In milliseconds. */
  readonly settle?: number | undefined;
  readonly testCount?: number | undefined;
}

const nodesMax = 1000;

function nodes(text: string): number | readonly string[] {
  if (/^\d+$/.test(text)) return wholeNumber('--nodes', 'nodes, or their names', 1, nodesMax)(text);
  return text.split(',').map((name) => name.trim());
}

/** Jepsen's options that have no effect on a test of a program. They are accepted so that a command line of Maelstrom works. */
const ignored = [
  '--no-ssh',
  '--username <user>',
  '--password <password>',
  '--ssh-private-key <file>',
  '--strict-host-key-checking',
  '--leave-db-running',
  '--logging-json',
];

/** A reader of decimal numbers in [min, max], both included. */
function between(option: string, what: string, min: number, max: number): (text: string) => number {
  return (text) => {
    const value = /^(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.test(text) ? Number(text) : Number.NaN;
    if (value >= min && value <= max) return value;
    throw new BadInput(`${option} expects ${what}: a number from ${min} to ${max}, got ${JSON.stringify(text)}`);
  };
}

const availability = (text: string): number | 'total' =>
  text === 'total' ? text : between('--availability', 'total, or a share of all ops', 0, 1)(text);

/** Those of any run that mean the same here. */
const shared = [
  ...['values', 'key-count', 'key-dist', 'min-txn-length', 'max-txn-length', 'nemesis'],
  ...[
    'partition',
    'direction',
    'kill',
    'pause',
    'restart',
    'upgrade-to',
    'rollback',
    'schedule',
    'max-outage',
    'strict',
  ],
  ...['seed', 'runs', 'for', 'expect', 'keep-going', 'store', 'no-report', 'junit', 'json', 'quiet'],
].map((name) => `--${name}`);

/** @param others the options of a run of a target, of which some are taken over. */
export function programCommand(others: readonly Option[]) {
  const command = new Command('test')
    .summary('run a test of your own program')
    .description(
      "Starts your program once for each node, and carries their messages: JSON lines on stdin and stdout, in Maelstrom's protocol. What follows -- are its arguments.",
    )
    .usage('--bin <program> [options] [-- <arguments>]')
    .optionsGroup('What to test:')
    .requiredOption('--bin <file>', 'the program that is a node')
    .option('-w, --workload <name>', 'what clients do', 'lin-kv')
    .option('--node-count <n>', 'nodes, which are called n0, n1, …', wholeNumber('--node-count', 'nodes', 1, nodesMax))
    .option('--nodes <names>', 'their names, such as n1,n2; or how many (default: n1 to n5)', nodes)
    .option('-n, --node <name>', 'the name of one node; may be repeated', (name, names: string[] = []) => [
      ...names,
      name,
    ])
    .option('--nodes-file <file>', 'a file with the name of one node on each line')
    .option(
      '--topology <name>',
      'the neighbours that broadcast suggests: grid, line, total, tree2, tree3, or tree4 (default: grid)',
    )
    .option(
      '--consistency-models <names>',
      'what transactions must be, separated by commas (default: strict-serializable)',
      joined,
    )
    .option(
      '--max-writes-per-key <n>',
      'writes to a key, or messages to a log, before a fresh one takes its place (default: 16)',
    )
    .optionsGroup('Load:')
    .addOption(
      new Option('--concurrency <n>', 'clients at once; 2n means two per node')
        .argParser(concurrency)
        .default<Concurrency>({ count: 1, perNode: true }, '1n'),
    )
    .option(
      '--rate <ops>',
      'ops per second of all clients together; 0 for none',
      between('--rate', 'ops per second', 0, 1e6),
      5,
    )
    .addOption(
      new Option('--time-limit <s>', 'seconds of load')
        .argParser(milliseconds('--time-limit', 86_400))
        .default(60_000, '60'),
    )
    .addOption(
      new Option(
        '--op-timeout <s>',
        'seconds to wait for the answer to an op (default: 5; of lin-kv 1, or ten times the latency)',
      ).argParser(milliseconds('--op-timeout', 3600)),
    )
    .optionsGroup('Network:')
    .option(
      '--latency <ms>',
      'mean latency between nodes, in milliseconds (default: 0)',
      between('--latency', 'milliseconds', 0, 60_000),
    )
    .option(
      '--latency-dist <name>',
      'how latencies are distributed: constant, uniform, or exponential (default: constant)',
      oneOf('--latency-dist', ['constant', 'uniform', 'exponential']),
    )
    .option(
      '-p, --p-loss <share>',
      'the chance that a message between nodes is lost, from 0 to 1',
      between('--p-loss', 'a chance', 0, 1),
    )
    .optionsGroup('Faults:')
    .addOption(
      new Option(
        '--nemesis-interval <s>',
        'average seconds from one change of faults to the next (default: 10, or a quarter of the time limit if less)',
      ).argParser(milliseconds('--nemesis-interval', 3600)),
    )
    .optionsGroup('Verdict:')
    .option('--availability <share>', 'the share of ops that must be ok, from 0 to 1, or total', availability)
    .addOption(
      new Option(
        '--settle <s>',
        'seconds without ops before the final reads, so that nodes can converge (default: 10)',
      ).argParser(milliseconds('--settle', 3600)),
    )
    .optionsGroup('Seeds:')
    .option('--test-count <n>', 'the same as --runs', wholeNumber('--test-count', 'runs', 1, 1e9))
    .optionsGroup('Output:')
    .option('--log-stderr', 'show what nodes write to stderr')
    .option('--log-net-send', 'show each message when it is sent')
    .option('--log-net-recv', 'show each message when it is received')
    .allowExcessArguments();
  for (const flags of ignored) command.addOption(new Option(flags).hideHelp());
  for (const option of others) if (shared.includes(option.long ?? '')) command.addOption(option);
  return command;
}

/** Whether the words of a command line are about a program: `--bin` stands before what is the program's own. */
export function isOfProgram(words: readonly string[]): boolean {
  const end = words.indexOf('--');
  return words.slice(0, end < 0 ? words.length : end).some((word) => word === '--bin' || word.startsWith('--bin='));
}
