/** The command line as commander sees it: every command and option, what each expects, and the help. */
import { type Argument, Command, type CommandUnknownOpts, Help, Option } from '@commander-js/extra-typings';
import { asTyped } from '../harness/diagnostics/as-typed.ts';
import { orList } from '../harness/diagnostics/did-you-mean.ts';
import { balancePolicies, nemesisBudgets, runtimeNames } from '../harness/spec.ts';
import { commandNames } from '../library/command-names.ts';
import {
  type Concurrency,
  concurrency,
  joined,
  latencyLimits,
  milliseconds,
  names,
  oneOf,
  percent,
  port,
  positiveNumber,
  runsMax,
  type Shard,
  seed,
  shard,
  wholeNumber,
} from '../library/options/arguments.ts';
import { selectors } from '../nemesis/node-selectors.ts';
import { partitionNames, restarts } from '../nemesis/options.ts';
import type { ExitCode } from './exit.ts';
import { type Kind, kinds } from './init-files.ts';
import { type ProgramOptions, programCommand } from './program-options.ts';
import { refuseOptionsAsValues } from './refusal.ts';
import { type Expectation, expectations } from './terminal/expect.ts';
import { indented, lineWidth, table, wrap } from './terminal/layout.ts';

export interface ConfigOption {
  readonly config?: string | undefined;
}

export interface RunOptions extends ConfigOption {
  readonly workload?: string | undefined;
  readonly bug?: string | undefined;
  readonly values?: string | undefined;
  readonly keyCount?: string | undefined;
  readonly reads?: string | undefined;
  readonly keyDist?: string | undefined;
  readonly minTxnLength?: string | undefined;
  readonly maxTxnLength?: string | undefined;
  readonly maxWritesPerKey?: string | undefined;
  readonly runtime?: string | undefined;
  readonly nodes?: number | undefined;
  readonly targetOption?: string | undefined;
  readonly image?: string | undefined;
  readonly dockerfile?: string | undefined;
  readonly keep?: true | undefined;
  readonly tls?: true | undefined;
  readonly paranoid?: true | undefined;
  readonly concurrency: Concurrency;
  readonly rate: number;
  readonly timeLimit: number;
  readonly opTimeout: number;
  readonly balance?: string | undefined;
  readonly nemesis?: readonly string[] | undefined;
  readonly nemesisInterval?: number | undefined;
  readonly nemesisBudget?: string | undefined;
  readonly partition?: readonly string[] | undefined;
  readonly direction?: string | undefined;
  readonly kill?: readonly string[] | undefined;
  readonly restart?: readonly string[] | undefined;
  readonly pause?: readonly string[] | undefined;
  readonly process?: readonly string[] | undefined;
  readonly clock?: readonly string[] | undefined;
  readonly upgradeTo?: string | undefined;
  readonly rollback?: true | undefined;
  readonly schedule?: string | undefined;
  readonly seed?: number | undefined;
  readonly runs?: number | undefined;
  /** In milliseconds. */
  readonly for?: number | undefined;
  readonly shard?: Shard | undefined;
  /** The URL of a Redis. */
  readonly queue?: string | undefined;
  readonly expect?: Expectation | undefined;
  readonly keepGoing?: true | undefined;
  /** In milliseconds. */
  readonly maxOutage?: number | undefined;
  readonly minOk?: number | undefined;
  /** `p99=200ms,max=2000ms`. */
  readonly maxLatency?: string | undefined;
  readonly strict?: true | undefined;
  readonly failFast?: true | undefined;
  readonly store: string;
  readonly report: boolean;
  readonly junit?: string | undefined;
  readonly json?: true | undefined;
  readonly quiet?: true | undefined;
}

/** What any run has, whatever it is of. */
export type AnyRunOptions = Omit<RunOptions, 'nodes' | 'opTimeout'>;

export interface CheckOptions extends ConfigOption {
  readonly workload?: string | undefined;
  readonly model?: string | undefined;
  readonly initial?: string | undefined;
  readonly nilIsUnknown?: true | undefined;
  readonly observeFailedCas?: true | undefined;
  readonly sequentialKeys?: true | undefined;
  readonly linearizableKeys?: true | undefined;
  readonly writesFollowReads?: true | undefined;
  readonly inference: boolean;
  readonly order?: 'line' | 'time' | undefined;
  readonly merge?: true | undefined;
  readonly key?: string | undefined;
  readonly total?: string | undefined;
  readonly accounts?: string | undefined;
  readonly negativeBalances: boolean;
  /** In milliseconds. */
  readonly lease?: number | undefined;
  readonly fenced?: true | undefined;
  readonly budget?: number | undefined;
  /** In milliseconds. */
  readonly timeout?: number | undefined;
  readonly workers?: number | undefined;
  readonly strict?: true | undefined;
  readonly linearization?: true | undefined;
  readonly html?: string | undefined;
  readonly follow?: true | undefined;
  readonly json?: true | undefined;
  readonly quiet?: true | undefined;
}

export interface MergeOptions {
  readonly strict?: true | undefined;
  readonly expect?: Expectation | undefined;
  readonly junit?: string | undefined;
  readonly json?: true | undefined;
}

export interface JsonOption {
  readonly json?: true | undefined;
}

export interface CleanOptions extends JsonOption {
  readonly run?: string | undefined;
}

export interface InitOptions {
  readonly kind?: Kind | undefined;
  readonly command?: string | undefined;
  readonly port?: number | undefined;
  readonly yes?: true | undefined;
}

export const listKinds = ['targets', 'workloads', 'nemeses', 'promises', 'bugs', 'marks', 'models'] as const;
export type ListKind = (typeof listKinds)[number];

export interface ShrinkOptions extends ConfigOption {
  /** In milliseconds. */
  readonly for: number;
  readonly store: string;
  readonly report: boolean;
  readonly json?: true | undefined;
}

export interface WorkerOptions extends ConfigOption {
  readonly workers?: number | undefined;
  readonly quiet?: true | undefined;
}

export interface OpenOptions {
  readonly store: string;
}

export interface ServeOptions extends OpenOptions {
  readonly port: number;
}

export interface ScorecardOptions extends RunOptions {
  readonly runs: number;
  readonly atLeast?: string | undefined;
  readonly html?: string | undefined;
}

export interface ExploreOptions extends RunOptions {
  /** In milliseconds. */
  readonly for: number;
  readonly breadth?: number | undefined;
  readonly rounds?: number | undefined;
  readonly workers?: number | undefined;
}

/** What each command does; execute.ts loads them when they are asked for. */
export interface Commands {
  /**
   * @param args what the program is started with.
   * @param command has the options, and which of them were given.
   */
  testProgram(options: ProgramOptions, args: readonly string[], command: CommandUnknownOpts): Promise<ExitCode>;
  /**
   * @param extra words after the target, which a run has no place for.
   * @param command has the options, and which of them were given.
   */
  test(target: string, options: RunOptions, extra: readonly string[], command: CommandUnknownOpts): Promise<ExitCode>;
  /** @param command has the options, and which of them were given. */
  explore(
    target: string,
    options: ExploreOptions,
    extra: readonly string[],
    command: CommandUnknownOpts,
  ): Promise<ExitCode>;
  worker(queue: string, options: WorkerOptions): Promise<ExitCode>;
  shrink(run: string, options: ShrinkOptions): Promise<ExitCode>;
  check(files: readonly string[], options: CheckOptions): Promise<ExitCode>;
  /** @param newRun gives the options of a run, with their defaults, to which a schedule adds its own. */
  replay(run: string, options: JsonOption & ConfigOption, newRun: () => CommandUnknownOpts): Promise<ExitCode>;
  merge(paths: readonly string[], options: MergeOptions): Promise<ExitCode>;
  report(run: string, options: JsonOption): Promise<ExitCode>;
  open(run: string | undefined, options: OpenOptions): Promise<ExitCode>;
  playground(
    run: string | undefined,
    options: OpenOptions & ConfigOption,
    newRun: () => CommandUnknownOpts,
  ): Promise<ExitCode>;
  scorecard(target: string, options: ScorecardOptions): Promise<ExitCode>;
  serve(options: ServeOptions): Promise<ExitCode>;
  list(kind: ListKind | undefined, target: string | undefined, options: JsonOption & ConfigOption): Promise<ExitCode>;
  init(options: InitOptions): Promise<ExitCode>;
  doctor(options: JsonOption & ConfigOption): Promise<ExitCode>;
  clean(options: CleanOptions): Promise<ExitCode>;
}

const ownOptions = new Set(['-h', '--help', '-V', '--version']);

/** Puts in the `test` that the short form leaves out: `ftest raft`, and also `ftest --nodes 3 raft`. */
export function expandShortForm(args: readonly string[]): readonly string[] {
  const first = args[0];
  if (first === undefined || commandNames.includes(first) || ownOptions.has(first)) return args;
  return ['test', ...args];
}

/** What help says first: how a run is started, and the other commands. */
function usageText(command: CommandUnknownOpts, width: number): string {
  const others = command.commands.filter((each) => each.name() !== 'test');
  const rows = others.map((each) => [
    [each.name(), ...each.registeredArguments.map(argumentText)].join(' '),
    each.summary(),
  ]);
  return [
    `${asTyped('ftest')} <target> [options]\n       ${asTyped('ftest')} --bin <program> [options] [-- <arguments>]\n       ${asTyped('ftest')} <command> [options]`,
    wrap(command.description(), width).join('\n'),
    `Commands:\n${indented(table([['<target>', 'run a test of this target'], ...rows], width - 2))}`,
  ].join('\n\n');
}

const argumentText = (argument: Argument): string => {
  const name = `${argument.name()}${argument.variadic ? '...' : ''}`;
  return argument.required ? `<${name}>` : `[${name}]`;
};

/** A command, and what it is an example of; each on its own line, so that a line is pasted whole. */
const examplesText = (examples: readonly (readonly [command: string, what: string])[]): string =>
  ['Examples:', ...examples.map(([command, what]) => `  # ${what}\n  ${command.replace(/\bftest\b.*/, asTyped)}`)].join(
    '\n',
  );

const testExamples = [
  ['ftest raft --nemesis partition', 'a Raft cluster, driven through partitions'],
  ['ftest raft --nemesis partition,kill --seed 7', 'the same run each time'],
  ['ftest raft --bug stale-read --nemesis partition --runs 200', 'many seeds, up to the first violation'],
  ['ftest check history.edn --workload cas-register', 'a verdict on a history recorded elsewhere'],
  ['ftest replay store/latest', 'the last run again'],
] as const;

const exitCodesText = `Exit codes:
  0 valid   1 invalid   2 unknown   254 bad arguments or input   255 ftest itself failed`;

const expectOption = () =>
  new Option(
    '--expect <what>',
    'violation: exit code 0 if one is found, 1 if none is; limit: likewise for one that the target states',
  ).argParser(oneOf('--expect', expectations));

function testCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('test')
    .summary('run a test')
    .description('Starts a target, drives a workload at it while nemeses break things, heals, and judges the history.')
    .argument('<target>', `the system to test; ${asTyped('ftest list targets')} shows all`)
    .optionsGroup('What to test:')
    .option(
      '--config <file>',
      'a file with targets, workloads, and nemeses of your own (default: ftest.config.ts, .mts, .js, or .mjs, if here)',
    )
    .option('--workload <name>', 'what clients do (default: the one the target names)')
    .option('--bug <name>', `switch on a mistake of the target; ${asTyped('ftest list bugs')} shows all`)
    .option(
      '--values <which>',
      'values that the register workload writes: small or distinct',
      oneOf('--values', ['small', 'distinct']),
    )
    .option(
      '--key-count <n>',
      'keys in use at a time: of transactions (default: 10), causal (5), logs (4), or 1 register',
    )
    .option('--reads <percent>', 'of the ops on registers, how many are reads (default: 50)')
    .option('--key-dist <name>', 'how likely each key is: exponential, uniform, or zipf')
    .option('--min-txn-length <n>', 'micro-ops in a transaction, at least (default: 1)')
    .option('--max-txn-length <n>', 'micro-ops in a transaction, at most (default: 4)')
    .option('--max-writes-per-key <n>', 'writes to a key before a fresh one takes its place (default: 32)')
    .option(
      '--runtime <name>',
      `where the nodes run: ${orList(runtimeNames)} (default: sim; for services docker, or process where no image is named)`,
    )
    .option(
      '--nodes <n>',
      'nodes in the cluster (default: 5, or what the target names first)',
      wholeNumber('--nodes', 'nodes', 1, 99),
    )
    .option(
      '--target-option <choices>',
      `thresholds and choices of the target: name=value, separated by commas; ${asTyped('ftest list targets')} shows all`,
      joined,
    )
    .option('--image <name>', "the image of the nodes' containers; ftest puts the program of its own nodes into it")
    .option('--dockerfile <file>', 'build that image of this file first; its folder is the context')
    .option('--tls', 'speak TLS to a real system, with certificates that are made for the run')
    .option('--keep', 'keep containers and volumes, and say how to look inside; docker only')
    .optionsGroup('Load:')
    .addOption(
      new Option('--concurrency <n>', 'clients at once; 2n means two per node')
        .argParser(concurrency)
        .default<Concurrency>({ count: 2, perNode: true }, '2n'),
    )
    .option(
      '--rate <ops>',
      'ops per second of all clients together',
      positiveNumber('--rate', 'ops per second', 1e6),
      100,
    )
    .option(
      '--balance <policy>',
      `which node a client asks under load: ${balancePolicies.join(', ')}; the last is a real HAProxy in front of a real system (default: own)`,
      oneOf('--balance', balancePolicies),
    )
    .addOption(
      new Option('--time-limit <s>', 'seconds of load; simulated seconds in sim')
        .argParser(milliseconds('--time-limit', 86_400))
        .default(60_000, '60'),
    )
    .addOption(
      new Option('--op-timeout <s>', 'seconds to wait for the answer to an op')
        .argParser(milliseconds('--op-timeout', 3600))
        .default(5000, '5'),
    )
    .optionsGroup('Faults:')
    .addOption(
      new Option(
        '--nemesis <names>',
        'which faults, separated by commas; all means partition, packet, kill, pause, and clock (default: none)',
      ).argParser(names('--nemesis')),
    )
    .addOption(
      new Option(
        '--nemesis-interval <s>',
        'average seconds from one change of faults to the next (default: 10, or a quarter of the time limit if less)',
      ).argParser(milliseconds('--nemesis-interval', 3600)),
    )
    .option(
      '--nemesis-budget <which>',
      'damage to disks: recoverable, what nodes can notice, and on a minority; or none, any (default: recoverable)',
      oneOf('--nemesis-budget', nemesisBudgets),
    )
    .option(
      '--partition <shapes>',
      `shapes to draw partitions from (default: all but swizzle): ${partitionNames.join(', ')}; or moments`,
      names('--partition'),
    )
    .option(
      '--direction <which>',
      'which way partitions cut: to, from, both, or random (default: both)',
      oneOf('--direction', ['to', 'from', 'both', 'random']),
    )
    .option(
      '--kill <aims>',
      `whom kills hit (default: any of these): ${selectors.join(', ')}; or a moment that the target names, such as election`,
      names('--kill'),
    )
    .option('--pause <aims>', 'the same for pauses', names('--pause'))
    .option(
      '--process <names>',
      'which process kill-process and pause-process hit, where nodes have several (default: any)',
      names('--process'),
    )
    .option('--clock <aims>', 'the same for clocks', names('--clock'))
    .option(
      '--restart <how>',
      `how killed nodes come back: ${restarts.join(', ')} (default: ${restarts[0]})`,
      names('--restart'),
    )
    .option(
      '--upgrade-to <choices>',
      'what the nemesis upgrade restarts nodes with: bug=NAME or bug=none, image=NAME, or choices as for --target-option',
      joined,
    )
    .option('--rollback', 'upgrades are also taken back')
    .option(
      '--schedule <file>',
      'a test and its faults, each at its time; options given here win over those in the file',
    )
    .optionsGroup('Verdict:')
    .addOption(
      new Option(
        '--max-outage <s>',
        'invalid if no op succeeds for longer than this, in seconds (default: only reported)',
      ).argParser(milliseconds('--max-outage', 86_400)),
    )
    .option(
      '--min-ok <percent>',
      'invalid if fewer ops than this succeed under load, in percent (default: only reported)',
      percent('--min-ok'),
    )
    .option(
      '--max-latency <limits>',
      'invalid if ops take longer, such as p99=200ms or p50=10ms,max=2s (default: only reported)',
      latencyLimits('--max-latency'),
    )
    .option('--strict', 'unknown, not valid, if the run left untested what the summary names')
    .option('--fail-fast', 'heal and stop as soon as a cheap check sees a violation; most show only in the end')
    .optionsGroup('Seeds:')
    .option('--seed <n>', 'seed of the run, 0 to 4294967295 (default: a fresh one, printed)', seed)
    .option(
      '--runs <n>',
      'many runs, with the seeds from --seed on, over all cores',
      wholeNumber('--runs', 'runs', 1, runsMax),
    )
    .option(
      '--for <s>',
      'as many runs as fit in this time, in seconds or such as 5m; with --runs, at most so many',
      milliseconds('--for', 86_400),
    )
    .option('--shard <part>', 'with --seed and --runs: do this part of them, such as 2/4', shard)
    .option(
      '--queue <url>',
      `let ${asTyped('ftest worker')} on other machines do the runs of --runs or explore, by this Redis (redis://…)`,
    )
    .addOption(expectOption())
    .option('--keep-going', 'with --runs or --for: do not stop at the first violation')
    .option('--paranoid', 'deep-freeze every message and record, to catch targets that change them; sim only')
    .optionsGroup('Output:')
    .option('--store <folder>', 'where runs are kept', 'store')
    .option('--no-report', 'write no index.html')
    .option('--junit <file>', 'write the verdict as JUnit XML to this file too')
    .option('--json', 'print the result as one JSON object on stdout')
    .option('--quiet', 'no progress, only the summary')
    .allowExcessArguments()
    .action(async (target, options, command) =>
      exit(await commands.test(target, options, command.args.slice(1), command as unknown as CommandUnknownOpts)),
    );
}

/** In the place of `test`, where a program of the user's own is to be tested. */
function testProgramCommand(commands: Commands, exit: (code: ExitCode) => void) {
  const command = programCommand(testCommand(commands, exit).options);
  return command
    .addHelpText('after', () => `\n${examplesText(programExamples)}\n\n${exitCodesText}`)
    .action(async (options) =>
      exit(
        await commands.testProgram(
          options as unknown as ProgramOptions,
          command.args,
          command as unknown as CommandUnknownOpts,
        ),
      ),
    );
}

const programExamples = [
  ['ftest --bin ./echo.py --workload echo', 'five nodes that are this program'],
  ['ftest --bin ./raft.py --workload lin-kv --node-count 3 --nemesis partition', 'the same, through partitions'],
  ['ftest --bin python3 --workload g-set -- gossip.py --every 1', 'a program with arguments'],
] as const;

const exploreExamples = [
  ['ftest explore raft', 'a minute of search in a target, on all cores'],
  ['ftest explore raft --bug stale-read', 'whether the search finds a mistake'],
  ['ftest explore my-store --workload register --for 600', 'ten minutes, in a target of your own'],
] as const;

/** Options of a run that a search has too: those that it draws where they are not given, and the others. */
const drawnOptions = [
  ...['workload', 'values', 'reads', 'nodes', 'concurrency', 'rate', 'time-limit', 'op-timeout'],
  ...['nemesis', 'nemesis-interval', 'partition', 'direction', 'kill', 'restart', 'pause'],
];
const undrawnOptions = ['config', 'bug', 'target-option', 'paranoid', 'queue', 'store', 'no-report', 'json', 'quiet'];

/** The same option, whose help names no other default. */
function asDrawn(option: Option): Option {
  option.description = option.description.replace(/ \(default: [^)]*\)/, '');
  if (option.defaultValue === undefined) option.description += ' (default: drawn)';
  else option.defaultValueDescription = 'drawn';
  return option;
}

function exploreCommand(commands: Commands, exit: (code: ExitCode) => void) {
  const command = new Command('explore')
    .summary('look for a violation in many runs, and make it small')
    .description(
      'Runs a target in the simulator under settings that a seed draws: what is given here is not drawn. Ends with the first violation, and leaves out what it does not need.',
    )
    .argument('<target>', `the system to search; ${asTyped('ftest list targets')} shows all`)
    .optionsGroup('Search:')
    .addOption(
      new Option('--for <s>', 'seconds to search, or a time such as 5m')
        .argParser(milliseconds('--for', 86_400))
        .default(60_000, '60'),
    )
    .option('--rounds <n>', 'rounds to search, however long they take', wholeNumber('--rounds', 'rounds', 1, 1e9))
    .option(
      '--breadth <n>',
      'times as many runs in a round, for many machines; decides what is found too (default: 1, with --queue 16)',
      wholeNumber('--breadth', 'times as many runs', 1, 10_000),
    )
    .option('--keep-going', 'do not stop at the first violation: find one of each kind')
    .option('--seed <n>', 'decides what is drawn, 0 to 4294967295 (default: a fresh one, printed)', seed)
    .option(
      '--workers <n>',
      'threads (default: as many as there are cores)',
      wholeNumber('--workers', 'threads', 1, 256),
    )
    .allowExcessArguments()
    .addHelpText('after', () => `\n${examplesText(exploreExamples)}\n\n${exitCodesText}`);
  for (const option of testCommand(commands, exit).options) {
    if (drawnOptions.includes(option.name())) command.addOption(asDrawn(option));
    if (undrawnOptions.includes(option.name())) command.addOption(option);
  }
  return command.action(async (target, options, { args }) =>
    exit(
      await commands.explore(
        target,
        options as unknown as ExploreOptions,
        args.slice(1),
        command as unknown as CommandUnknownOpts,
      ),
    ),
  );
}

const checkExamples = [
  ['ftest check history.edn', 'a register, a mutex, a queue: found out by its ops'],
  ['ftest check store/latest', "the last run's history again"],
  ['ftest check results/ --json', 'all histories in a folder, as JSON'],
  ['zcat big.jsonl.gz | ftest check - --timeout 60', 'from a pipe, a minute at most'],
] as const;

const checkExitCodesText = `${exitCodesText}
  Of several histories: 254 if any cannot be used, else 1 if any is invalid, else
  2 if any is unknown, else 0.`;

function checkCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('check')
    .summary('judge recorded histories; no system needed')
    .description(
      'Judges histories: JSON lines, EDN, CSV, and others, gzipped or not; - is stdin. A folder with a test.json is a run, another folder stands for the histories in it and below it.',
    )
    .argument('<history...>', 'files, folders, or -')
    .optionsGroup('What it is:')
    .option('--workload <name>', 'what was done (default: found by the ops; a run knows its own)')
    .option('--config <file>', 'a file with workloads and models of your own (default: as for a run)')
    .option(
      '--initial <value>',
      'what a register or counter holds at first: a value as JSON or EDN, a map with one for each key, or unknown',
    )
    .option('--nil-is-unknown', 'a read of nil says nothing, as in Knossos')
    .option('--observe-failed-cas', 'a cas refused with precondition-failed shows that the value was another one')
    .option('--sequential-keys', 'each register of an rw-register is sequentially consistent')
    .option('--linearizable-keys', 'each register of an rw-register is linearizable; of list-append: each list must be')
    .option('--writes-follow-reads', 'a transaction of an rw-register overwrites what it read')
    .option('--no-inference', 'of an rw-register infer only what every database promises')
    .addOption(
      new Option(
        '--order <by>',
        'what orders ops: line; or time, where equal times are concurrent (default: line)',
      ).argParser(oneOf<'line' | 'time'>('--order', ['line', 'time'])),
    )
    .option('--merge', 'all files are logs of one run: one history, ordered by time')
    .option('--key <field>', 'the field that names the object: value, or another such as register (default: key)')
    .option('--total <n>', 'what the accounts of a bank hold together (default: what most reads show)')
    .option('--accounts <list>', 'the accounts of a bank, as JSON or EDN: [0, 1] (default: those that are read)')
    .option('--no-negative-balances', 'no account of a bank may be overdrawn')
    .option('--lease <s>', 'seconds for which a lock is held if nobody releases it', milliseconds('--lease', 86_400))
    .option('--fenced', 'a lock returns tokens that grow')
    .optionsGroup('What it should be:')
    .option(
      '--model <names>',
      'the consistency model (default: linearizable; for transactions strict-serializable, and there may be several)',
      joined,
    )
    .optionsGroup('How far to go:')
    .option(
      '--budget <n>',
      'how many configurations to search for each key (default: about 4 million); for transactions, edges (300 million)',
      wholeNumber('--budget', 'configurations', 1, 1e12),
    )
    .option('--timeout <s>', 'seconds for each history, then it is unknown', milliseconds('--timeout', 86_400))
    .option(
      '--workers <n>',
      'threads to check keys with (default: as many as there are cores)',
      wholeNumber('--workers', 'threads', 1, 256),
    )
    .option('--follow', 'judge registers while the history is still written, up to the first violation')
    .optionsGroup('Output:')
    .option('--strict', 'unknown, not valid, where no order was found that explains the history')
    .option('--linearization', 'give an order of the ops that explains a valid history')
    .option('--html <file>', 'write a report with the evidence, and with the orders asked for, to this file')
    .option('--json', 'print the verdict as one JSON object on stdout')
    .option('--quiet', 'no progress and no evidence, only the verdict')
    .addHelpText('after', () => `\n${examplesText(checkExamples)}\n\n${checkExitCodesText}`)
    .action(async (files, options) => exit(await commands.check(files, options)));
}

function workerCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('worker')
    .summary('do the work of others, from a queue')
    .description(
      'Takes blocks of runs that --queue has put into a Redis, and does them, until Ctrl-C. Does only tests in the simulator, of targets that it knows itself.',
    )
    .argument('<queue>', 'the URL of the Redis: redis://…, or rediss://… with TLS')
    .option('--config <file>', 'a file with targets, workloads, and nemeses of your own (default: as for a run)')
    .option(
      '--workers <n>',
      'threads (default: as many as there are cores)',
      wholeNumber('--workers', 'threads', 1, 256),
    )
    .option('--quiet', 'say nothing')
    .action(async (queue, options) => exit(await commands.worker(queue, options)));
}

/** The options of a run, with their defaults, to which a schedule adds its own. */
const newRun = (commands: Commands, exit: (code: ExitCode) => void) => () =>
  testCommand(commands, exit) as unknown as CommandUnknownOpts;

function replayCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('replay')
    .summary('run a stored run again, or findings that were kept')
    .description(
      'Runs a stored run of the simulator again in memory, and compares the two histories line by line. Of schedules says which violations still show; what does not is tried with 100 other seeds, and then called not seen again.',
    )
    .argument('<run>', "a run's folder, such as store/latest; or a schedule, or a folder of schedules")
    .option('--config <file>', 'the file that the target comes from (default: the one the run names)')
    .option('--json', 'print the outcome as one JSON object on stdout')
    .action(async (run, options) => exit(await commands.replay(run, options, newRun(commands, exit))));
}

function shrinkCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('shrink')
    .summary('make a stored run with a violation small')
    .description(
      'Leaves out of a stored run of the simulator what its violation does not need: faults, ops, clients, nodes, and time. Stores the smaller run and its schedule.',
    )
    .argument('<run>', "a run's folder, such as store/latest")
    .addOption(
      new Option('--for <s>', 'seconds after which it is small enough')
        .argParser(milliseconds('--for', 86_400))
        .default(60_000, '60'),
    )
    .option('--config <file>', 'the file that the target comes from (default: the one the run names)')
    .option('--store <folder>', 'where the smaller run is kept', 'store')
    .option('--no-report', 'write no index.html')
    .option('--json', 'print the outcome as one JSON object on stdout')
    .action(async (run, options) => exit(await commands.shrink(run, options)));
}

function mergeCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('merge')
    .summary('put the results of shards together')
    .description(
      'Sums up runs that --shard divided among machines, as if one had done them all: one summary and one exit code.',
    )
    .argument('<store...>', 'the stores of the shards, folders of them, or files with what --json printed')
    .addOption(expectOption())
    .option('--strict', 'unknown, not valid, if all runs together left untested what the summary names')
    .option('--junit <file>', 'write the verdicts of all runs as JUnit XML to this file')
    .option('--json', 'print the result as one JSON object on stdout')
    .action(async (stores, options) => exit(await commands.merge(stores, options)));
}

function reportCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('report')
    .summary('render the report of a stored run again')
    .description('Writes index.html and junit.xml of a stored run again.')
    .argument('<run>', "a run's folder, such as store/latest")
    .option('--json', 'print the paths as one JSON object on stdout')
    .action(async (run, options) => exit(await commands.report(run, options)));
}

function openCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('open')
    .summary('show the report of the last run')
    .description('Prints the path of a report, and shows it where there is a browser.')
    .argument('[run]', "a run's folder (default: the last one)")
    .option('--store <folder>', 'where runs are kept', 'store')
    .action(async (run, options) => exit(await commands.open(run, options)));
}

function playgroundCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('playground')
    .summary('go through a simulated run step by step, and change it')
    .description(
      'Writes a page that does a run of the simulator again, and shows it in the browser: each message and timer, forwards and back. There links are cut and healed, messages dropped, nodes killed, and clients asked, and the run goes on with that. It is saved as a schedule.',
    )
    .argument('[run]', "a run's folder, or a schedule (default: the last run)")
    .option('--config <file>', 'the file that the target comes from (default: the one the run names)')
    .option('--store <folder>', 'where runs are kept', 'store')
    .action(async (run, options) => exit(await commands.playground(run, options, newRun(commands, exit))));
}

function serveCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('serve')
    .summary('browse all runs on 127.0.0.1')
    .description(
      'Shows the runs of a store in the browser until Ctrl-C: a list to search, each test over time, two runs side by side, and runs as they go. Answers this machine only.',
    )
    .option('--store <folder>', 'where runs are kept', 'store')
    .addOption(
      new Option('--port <n>', 'the port to listen on; 0 takes any')
        .argParser(wholeNumber('--port', 'a port', 0, 65_535))
        .default(servePort, `${servePort}`),
    )
    .action(async (options) => exit(await commands.serve(options)));
}

const servePort = 7357;

const scorecardExamples = [
  ['ftest scorecard raft', 'what it keeps calm, under each nemesis, and under all together'],
  ['ftest scorecard 2pc --bug no-read-locks --html card.html', 'what a mistake costs, as a page'],
  ['ftest scorecard raft --nemesis kill --at-least serializable', 'a requirement, for CI'],
] as const;

/** Options of a run that mean the same for each run of a scorecard. */
const scorecardRunOptions = [
  ...['config', 'bug', 'key-count', 'key-dist', 'min-txn-length', 'max-txn-length', 'max-writes-per-key'],
  ...['runtime', 'nodes', 'target-option', 'tls', 'concurrency', 'rate', 'op-timeout', 'nemesis-interval'],
  ...['seed', 'store', 'no-report', 'json', 'quiet'],
].map((name) => `--${name}`);

/** The strongest first. */
export const scorecardLevels = [
  'strict-serializable',
  'serializable',
  'snapshot-isolation',
  'repeatable-read',
  'read-atomic',
  'read-committed',
  'read-uncommitted',
] as const;

function scorecardCommand(commands: Commands, exit: (code: ExitCode) => void) {
  const command = new Command('scorecard')
    .summary('show which consistency models a target keeps under which nemesis')
    .description(
      'Runs transactions under each nemesis, and judges each run by all models at once. Stores the runs that rule one out. A model that is ruled out is a result: only with --at-least it is a failure.',
    )
    .argument('<target>', `the system to test; ${asTyped('ftest list targets')} shows all`)
    .optionsGroup('Scorecard:')
    .addOption(
      new Option('--workload <name>', 'transactions on lists or on registers')
        .argParser(oneOf('--workload', ['list-append', 'rw-register']))
        .default('list-append'),
    )
    .addOption(
      new Option(
        '--nemesis <names>',
        'a row for each (default: none, each usual one that the runtime can do, and all these together)',
      ).argParser(names('--nemesis')),
    )
    .addOption(
      new Option('--runs <n>', 'seeds in each row')
        .argParser(wholeNumber('--runs', 'seeds', 1, 100_000))
        .default(5, '5'),
    )
    .addOption(
      new Option('--time-limit <s>', 'seconds of load in each run; simulated seconds in sim')
        .argParser(milliseconds('--time-limit', 86_400))
        .default(20_000, '20'),
    )
    .option('--at-least <model>', 'exit code 1 if this model is ruled out', oneOf('--at-least', scorecardLevels))
    .option('--html <file>', 'write the scorecard as a page to this file')
    .addHelpText('after', () => `\n${examplesText(scorecardExamples)}`);
  for (const option of testCommand(commands, exit).options) {
    if (scorecardRunOptions.includes(option.long ?? '')) command.addOption(option);
  }
  return command.action(async (target, options) =>
    exit(await commands.scorecard(target, options as unknown as ScorecardOptions)),
  );
}

function listCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('list')
    .summary(`show ${listKinds.join(', ')}`)
    .description(
      'Shows targets, workloads, nemeses, what each target promises of each workload under which faults, bugs, marks of what happened in a run, and models.',
    )
    .argument('[kind]', `only these: ${listKinds.join(', ')}`, oneOf('list', listKinds))
    .argument('[target]', 'only what is of this target: its bugs, its marks, its workloads, its promises')
    .option('--config <file>', 'a file with targets of your own (default: as for a run)')
    .option('--json', 'print one JSON object on stdout')
    .action(async (kind, target, options) => exit(await commands.list(kind, target, options)));
}

function initCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('init')
    .summary('write the first test of your own system, and a CI job')
    .description(
      'Writes ftest.config.ts, a test for vitest, and a job for GitHub into the current folder, and replaces no file. Asks what it must know on a terminal, unless it is given here.',
    )
    .option(
      '--kind <what>',
      'service: programs with an HTTP or TCP API; or state-machine: a protocol, for the simulator (default: state-machine, or service with one of the next two)',
      oneOf('--kind', kinds),
    )
    .option('--command <text>', 'what starts a node of the service, in the words of a shell')
    .option('--port <n>', 'the port on which clients reach a node (default: 8080)', port)
    .option('--yes', 'ask nothing, and take the defaults')
    .action(async (options) => exit(await commands.init(options)));
}

function doctorCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('doctor')
    .summary('show what this machine can do: Docker, nftables, libfaketime')
    .description(
      'Shows what tests can use on this machine, what is missing, and which faults each runtime can inject. Exit code 1 where tests cannot run in containers.',
    )
    .option('--config <file>', 'a file with targets of your own (default: as for a run)')
    .option('--json', 'print one JSON object on stdout')
    .action(async (options) => exit(await commands.doctor(options)));
}

function cleanCommand(commands: Commands, exit: (code: ExitCode) => void) {
  return new Command('clean')
    .summary('remove what runs have left behind')
    .description(
      'Removes every container, volume, network, and image that ftest made, also of runs that go on now, and the folders and disks that killed runs have left; undoes what these did to clusters that ran before them.',
    )
    .option('--run <name>', 'only what this run made, and no images')
    .option('--json', 'print what was removed as one JSON object on stdout')
    .action(async (options) => exit(await commands.clean(options)));
}

const optionsOfRuns = ({ commands }: CommandUnknownOpts): readonly Option[] =>
  commands.find((command) => command.name() === 'test')?.options ?? [];

const builders = {
  test: testCommand,
  explore: exploreCommand,
  worker: workerCommand,
  check: checkCommand,
  shrink: shrinkCommand,
  replay: replayCommand,
  merge: mergeCommand,
  report: reportCommand,
  open: openCommand,
  playground: playgroundCommand,
  serve: serveCommand,
  scorecard: scorecardCommand,
  list: listCommand,
  init: initCommand,
  doctor: doctorCommand,
  clean: cleanCommand,
} as const;

/**
 * The command line. `exit` receives the code of the command that ran.
 *
 * @param name the command that was called, if it is one: only that is made, which saves time.
 * @param ofProgram whether the run is of a program of the user's own.
 */
export function createProgram(
  version: string,
  commands: Commands,
  exit: (code: ExitCode) => void,
  name?: string,
  ofProgram = false,
) {
  const plain = new Help();
  const program = new Command(asTyped('ftest'))
    .description('Fault-injection tests for distributed systems: run a target, break things, judge the history.')
    .version(version, '-V, --version', 'print the version')
    .helpOption('-h, --help', 'print this help')
    .addHelpText('after', () => `\n${examplesText(testExamples)}\n\n${exitCodesText}`)
    .configureHelp({
      helpWidth: lineWidth(),
      commandUsage: (command) =>
        command.parent === null ? usageText(command, lineWidth()) : plain.commandUsage(command),
      commandDescription: (command) => (command.parent === null ? '' : plain.commandDescription(command)),
      // One page shows it all: the options of a run stand under the program's own usage.
      visibleCommands: () => [],
      visibleOptions: (command) => [
        ...(command.parent === null ? optionsOfRuns(command) : []),
        ...plain.visibleOptions(command),
      ],
    });
  const asked = Object.entries(builders).filter(([each]) => each === name);
  for (const [, build] of asked.length > 0 ? asked : Object.entries(builders)) {
    const command = build === testCommand && ofProgram ? testProgramCommand(commands, exit) : build(commands, exit);
    refuseOptionsAsValues(command);
    program.addCommand(command);
  }
  return program;
}
