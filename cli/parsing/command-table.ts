/** The commands, with their arguments and help texts. Their options are defined in engine/options/. */

import type { CommandName } from '../../engine/command-names.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';

export interface CommandDefinition {
  readonly summary: string;
  readonly description: string;
  readonly usage?: string;
  /** Each argument in Commander's notation, with its help text. */
  readonly arguments?: readonly (readonly [notation: string, help: string])[];
  /** Whether the command handles further arguments itself. */
  readonly takesExtraArguments?: true;
  /** A command with examples also shows its options in groups, and the exit codes. */
  readonly examples?: readonly (readonly [command: string, purpose: string])[];
  /** Follows the exit codes in help. */
  readonly exitCodesNote?: string;
}

const target = ['<target>', `the system to test; see ${asTyped('ftest list targets')}`] as const;
const storedRun = ['<run>', "a run's folder, such as store/latest"] as const;

export const commandTable: Readonly<Record<CommandName, CommandDefinition>> = {
  init: {
    summary: 'create a target and a CI job for your project',
    description:
      'For a replicated server, fills ftest.cluster.yaml from its Procfile, README, scripts, or Compose file, and runs none of their commands. For an application in Node.js, Python, Go, Ruby, Java, or PHP, finds its commands, databases, migrations, variables, and tests, creates a target with a scenario, and offers a trial start. For a Compose stack, creates a client and a GitHub workflow, and adds the store to .gitignore. For other systems, creates ftest.config.ts, a Vitest test, and a GitHub workflow. Never overwrites a file. On a terminal, it prompts for settings that are not given as options.',
  },
  races: {
    summary: "find an application's races from its ordinary tests",
    description:
      'Records the HTTP requests of a sequential test. Then sends the requests that touch the same data concurrently, and crashes the application between their writes. Reports data and replies that no serial order of the requests gives.',
    arguments: [['[target]', 'an application from the config file; omit it with --compose']],
    examples: [
      ["ftest races shop --harvest 'pytest'", 'race the requests of an unchanged test suite'],
      ['ftest races shop', "race the requests of the target's scenarios"],
      ["ftest races shop --test 'pytest tests/api'", 'race the requests of tests that call a running server'],
      ['ftest races shop --har checkout.har', 'race the requests that a browser has sent'],
      ['ftest races --compose compose.yml --har checkout.har', 'do that with the images of a Compose file'],
      ['ftest races shop --accept', 'accept the current findings, so that only new ones fail'],
    ],
  },
  record: {
    summary: 'record a visit to an application, for races',
    description:
      'Starts an application with fresh databases as real processes, and prints a local address. Saves the requests that a person or a browser suite sends there as a HAR file for races --har, on Ctrl-C or when the command of --test ends. Exits with 2 if there was no request, or if the command or the application failed.',
    arguments: [['<target>', 'an application from the config file']],
  },
  test: {
    summary: 'run a scenario or a workload; the word test is optional',
    description:
      'Starts a target, runs a scenario or a workload against it while injecting faults, heals the faults, and checks the result. Durations are in seconds unless they have a unit, as in 500ms or 5m.',
    arguments: [['[target]', target[1]]],
    takesExtraArguments: true,
    examples: [
      ['ftest raft --nemesis partition', 'test a Raft cluster under network partitions'],
      ['ftest my-app --nemesis kill,reset --runs 20', "run your application's scenario under faults"],
      ['ftest raft --bug stale-read --nemesis partition --runs 200', 'try many seeds, up to the first violation'],
      ['ftest --compose compose.yml --service app --client ./client.py --workload register', 'test a Compose stack'],
    ],
  },
  bin: {
    summary: "test a program that speaks Maelstrom's protocol",
    description:
      "Starts your program once for each node, and routes the messages that the nodes exchange as JSON lines on stdin and stdout (Maelstrom's protocol). Arguments after -- are passed to the program.",
    usage: '--bin <program> [options] [-- <arguments>]',
    takesExtraArguments: true,
    examples: [
      ['ftest --bin ./echo.py --workload echo', 'run a program as five nodes'],
      ['ftest --bin ./raft.py --workload lin-kv --node-count 3 --nemesis partition', 'test it under partitions'],
      ['ftest --bin python3 --workload g-set -- gossip.py --every 1', 'pass arguments to the program'],
    ],
  },
  explore: {
    summary: 'search many runs for a violation, and shrink it',
    description:
      'Runs a target many times, in the simulator or for real, and varies every setting that you do not fix with an option. Stops at the first violation and shrinks it to a minimal run.',
    arguments: [['[target]', target[1]]],
    takesExtraArguments: true,
    examples: [
      ['ftest explore my-app --for 10m', "search for faults that break your application's scenario"],
      ['ftest explore etcd --runtime sim --program-dir DIR', 'search a release of a server'],
      ['ftest explore raft --bug stale-read', 'watch the search find a known bug'],
      ["ftest explore --suite 'cargo test'", 'find the flaky tests of a project, and their causes'],
      ['ftest explore --bin node.js --workload broadcast', 'search a Maelstrom program'],
    ],
  },
  shrink: {
    summary: 'minimize a failing run',
    description:
      'Minimizes a stored run by removing the faults, ops, clients, nodes, and time that its violation does not need. Stores the result and its schedule. A real run is shrunk by repetition, and gets a hit rate.',
    arguments: [storedRun],
  },
  replay: {
    summary: 'repeat a stored run or saved schedules',
    description:
      'Repeats a stored simulator run and compares the two histories line by line. For schedule files, it reports which violations still occur. If a violation no longer occurs, it tries 100 other seeds. A real run or its schedule is repeated with the same faults, which gives a hit rate. For a finding of races, it tests every order of that pair of requests again. For a finding of a suite, it repeats the run, and then searches around the same places.',
    arguments: [
      [
        '<run>',
        "a run's folder such as store/latest, a schedule file, a finding of races or of a suite, or a folder of such files",
      ],
    ],
  },
  check: {
    summary: 'check recorded histories for consistency',
    description:
      'Checks histories in JSON lines, EDN, CSV, and other formats, which may be compressed. A folder with a test.json is checked as a stored run. Any other folder is searched for histories.',
    arguments: [['<history...>', 'files, folders, or - for stdin']],
    examples: [
      ['ftest check history.edn', 'check a history; the workload is detected from the ops'],
      ['ftest check store/latest --model sequential', 'check the last run against a weaker model'],
      ['ftest check results/ --json', 'check all histories in a folder, and print JSON'],
      ['zcat big.jsonl.gz | ftest check - --timeout 60', 'read from a pipe, with a time limit'],
    ],
    exitCodesNote: `  With several histories: 254 if any is unreadable, otherwise 1 if any is invalid,
  otherwise 2 if any is unknown, otherwise 0.`,
  },
  open: {
    summary: 'open the HTML report of a run',
    description: 'Prints the path of a report, and opens it if a browser is available.',
    arguments: [['[run]', "a run's folder (default: the last run)"]],
  },
  playground: {
    summary: 'step through a simulated run in the browser',
    description:
      'Opens a simulated run in the browser, where you can step forwards and backwards through its messages and timers. You can also inject faults, drop messages, send ops, and save the result as a schedule.',
    arguments: [['[run]', "a run's folder or a schedule file (default: the last run)"]],
  },
  serve: {
    summary: 'browse all stored runs on 127.0.0.1',
    description:
      'Serves the stored runs to the browser until Ctrl-C, with search, trends, comparison of two runs, and live progress. Accepts connections from this machine only.',
  },
  report: {
    summary: 'regenerate the report of a stored run',
    description: 'Regenerates index.html and junit.xml of a stored run.',
    arguments: [storedRun],
  },
  scorecard: {
    summary: 'compare consistency models across nemeses',
    description:
      'Runs transactions under each nemesis and checks every run against all consistency models. Stores the runs that violate a model. A violation fails the command only with --at-least.',
    arguments: [target],
    examples: [
      ['ftest scorecard raft', 'test without faults, under each nemesis, and under all of them'],
      ['ftest scorecard 2pc --bug no-read-locks --html card.html', 'write the models that a bug violates to a page'],
      ['ftest scorecard raft --nemesis kill --at-least serializable', 'require a model in CI'],
    ],
  },
  merge: {
    summary: 'combine the results of shards',
    description: 'Combines the results of runs that were split with --shard into one summary and one exit code.',
    arguments: [['<store...>', "the shards' stores, folders that contain them, or files with their --json output"]],
  },
  worker: {
    summary: 'run jobs from a queue',
    description:
      'Runs the jobs that --queue sends to Redis, until Ctrl-C. Without --runtime, it accepts only simulator runs of targets that are built in or defined in its own config file.',
    arguments: [['<queue>', 'the Redis URL: redis://…, or rediss://… for TLS']],
  },
  list: {
    summary: 'list targets, workloads, nemeses, bugs, and more',
    description:
      'Lists the names that other commands accept, one per line. Add a name to see its details, as in "list targets raft" or "list nemeses partition".',
    arguments: [
      ['[kind]', 'targets, workloads, nemeses, guarantees, bugs, coverage, or models'],
      ['[name]', 'a target, or the workload, nemesis, or model to describe'],
    ],
  },
  doctor: {
    summary: 'check which runtimes and faults work here',
    description:
      'Shows what works on this machine, what is missing, and how to install it. For a target, it shows the programs that it needs and the faults that each runtime can inject into it. Exits with 1 if tests cannot run in containers.',
    arguments: [['[target]', 'a built-in target, or one from the config file']],
  },
  clean: {
    summary: 'remove leftover containers and files',
    description:
      'Removes every container, volume, network, and image that ftest created, including those of runs in progress. Also removes the folders and disks that killed runs left behind, and undoes their faults in existing clusters.',
  },
};
