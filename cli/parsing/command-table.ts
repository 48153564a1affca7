/** The commands, with their arguments and their texts in help. Their options are in the library's table of options. */
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import type { CommandName } from '../../library/options/definition.ts';

export const listKinds = ['targets', 'workloads', 'nemeses', 'promises', 'bugs', 'marks', 'models'] as const;
export type ListKind = (typeof listKinds)[number];

export interface CommandDefinition {
  readonly summary: string;
  readonly description: string;
  readonly usage?: string;
  /** Each in Commander's notation, with its help. */
  readonly arguments?: readonly (readonly [notation: string, help: string])[];
  /** Whether the command handles further arguments itself. */
  readonly takesExtraArguments?: true;
  /** A command with examples also shows its options in groups, and the exit codes. */
  readonly examples?: readonly (readonly [command: string, purpose: string])[];
  /** Follows the exit codes in help. */
  readonly exitCodesNote?: string;
}

const target = ['<target>', `the system to test; ${asTyped('ftest list targets')} shows all`] as const;
const storedRun = ['<run>', "a run's folder, such as store/latest"] as const;

export const commandTable: Readonly<Record<CommandName, CommandDefinition>> = {
  test: {
    summary: 'run a test',
    description: 'Starts a target, drives a workload at it while nemeses break things, heals, and judges the history.',
    arguments: [target],
    takesExtraArguments: true,
    examples: [
      ['ftest raft --nemesis partition', 'a Raft cluster, driven through partitions'],
      ['ftest raft --nemesis partition,kill --seed 7', 'the same run each time'],
      ['ftest raft --bug stale-read --nemesis partition --runs 200', 'many seeds, up to the first violation'],
      ['ftest check history.edn --workload cas-register', 'a verdict on a history recorded elsewhere'],
      ['ftest replay store/latest', 'the last run again'],
    ],
  },
  bin: {
    summary: 'run a test of your own program',
    description:
      "Starts your program once for each node, and carries their messages: JSON lines on stdin and stdout, in Maelstrom's protocol. What follows -- are its arguments.",
    usage: '--bin <program> [options] [-- <arguments>]',
    takesExtraArguments: true,
    examples: [
      ['ftest --bin ./echo.py --workload echo', 'five nodes that are this program'],
      ['ftest --bin ./raft.py --workload lin-kv --node-count 3 --nemesis partition', 'the same, through partitions'],
      ['ftest --bin python3 --workload g-set -- gossip.py --every 1', 'a program with arguments'],
    ],
  },
  explore: {
    summary: 'look for a violation in many runs, and shrink it',
    description:
      'Runs a target in the simulator under settings that a seed draws: what is given here is not drawn. Ends with the first violation, and leaves out what it does not need.',
    arguments: [['<target>', `the system to search; ${asTyped('ftest list targets')} shows all`]],
    takesExtraArguments: true,
    examples: [
      ['ftest explore raft', 'a minute of search in a target, on all cores'],
      ['ftest explore raft --bug stale-read', 'whether the search finds a bug'],
      ['ftest explore my-store --workload register --for 600', 'ten minutes, in a target of your own'],
    ],
  },
  worker: {
    summary: 'do the work of others, from a queue',
    description:
      'Takes blocks of runs that --queue has put into a Redis, and does them, until Ctrl-C. Does only tests in the simulator, of targets that it knows itself.',
    arguments: [['<queue>', 'the URL of the Redis: redis://…, or rediss://… with TLS']],
  },
  check: {
    summary: 'judge recorded histories; no system needed',
    description:
      'Judges histories: JSON lines, EDN, CSV, and others, gzipped or not; - is stdin. A folder with a test.json is a run, another folder stands for the histories in it and below it.',
    arguments: [['<history...>', 'files, folders, or -']],
    examples: [
      ['ftest check history.edn', 'a register, a mutex, a queue: found out by its ops'],
      ['ftest check store/latest', "the last run's history again"],
      ['ftest check results/ --json', 'all histories in a folder, as JSON'],
      ['zcat big.jsonl.gz | ftest check - --timeout 60', 'from a pipe, a minute at most'],
    ],
    exitCodesNote: `  Of several histories: 254 if any cannot be used, else 1 if any is invalid, else
  2 if any is unknown, else 0.`,
  },
  shrink: {
    summary: 'make a stored run with a violation small',
    description:
      'Leaves out of a stored run of the simulator what its violation does not need: faults, ops, clients, nodes, and time. Stores the smaller run and its schedule.',
    arguments: [storedRun],
  },
  replay: {
    summary: 'run a stored run again, or findings that were kept',
    description:
      'Repeats a stored simulator run in memory and compares the two histories line by line. For schedule files, it reports which violations still occur. A violation that is gone is tried with 100 other seeds before it counts as not seen again.',
    arguments: [['<run>', "a run's folder, such as store/latest; or a schedule, or a folder of schedules"]],
  },
  merge: {
    summary: 'put the results of shards together',
    description:
      'Sums up runs that --shard divided among machines, as if one had done them all: one summary and one exit code.',
    arguments: [['<store...>', 'the stores of the shards, folders of them, or files with what --json printed']],
  },
  report: {
    summary: 'render the report of a stored run again',
    description: 'Writes index.html and junit.xml of a stored run again.',
    arguments: [storedRun],
  },
  open: {
    summary: 'show the report of the last run',
    description: 'Prints the path of a report, and shows it where there is a browser.',
    arguments: [['[run]', "a run's folder (default: the last one)"]],
  },
  playground: {
    summary: 'go through a simulated run step by step, and change it',
    description:
      'Writes a page that does a run of the simulator again, and shows it in the browser: each message and timer, forwards and back. There links are cut and healed, messages dropped, nodes killed, and clients asked, and the run goes on with that. It is saved as a schedule.',
    arguments: [['[run]', "a run's folder, or a schedule (default: the last run)"]],
  },
  serve: {
    summary: 'browse all runs on 127.0.0.1',
    description:
      'Shows the runs of a store in the browser until Ctrl-C: a list to search, each test over time, two runs side by side, and runs as they go. Answers this machine only.',
  },
  scorecard: {
    summary: 'show which consistency models a target keeps under which nemesis',
    description:
      'Runs transactions under each nemesis, and judges each run by all models at once. Stores the runs that rule one out. A model that is ruled out is a result: only with --at-least it is a failure.',
    arguments: [target],
    examples: [
      ['ftest scorecard raft', 'what it keeps calm, under each nemesis, and under all together'],
      ['ftest scorecard 2pc --bug no-read-locks --html card.html', 'the models that a bug violates, as a page'],
      ['ftest scorecard raft --nemesis kill --at-least serializable', 'a requirement, for CI'],
    ],
  },
  list: {
    summary: `show ${listKinds.join(', ')}`,
    description:
      'Shows targets, workloads, nemeses, what each target promises of each workload under which faults, bugs, marks of what happened in a run, and models.',
    arguments: [
      ['[kind]', `only these: ${listKinds.join(', ')}`],
      ['[target]', 'only what is of this target: its bugs, its marks, its workloads, its promises'],
    ],
  },
  init: {
    summary: 'write the first test of your own system, and a CI job',
    description:
      'Writes ftest.config.ts, a test for vitest, and a job for GitHub into the current folder, and replaces no file. Asks what it must know on a terminal, unless it is given here.',
  },
  doctor: {
    summary: 'show what this machine can do: Docker, nftables, libfaketime',
    description:
      'Shows what tests can use on this machine, what is missing, and which faults each runtime can inject. Exit code 1 where tests cannot run in containers.',
  },
  clean: {
    summary: 'remove what runs have left behind',
    description:
      'Removes every container, volume, network, and image that ftest made, also of runs that go on now, and the folders and disks that killed runs have left; undoes what these did to clusters that ran before them.',
  },
};
