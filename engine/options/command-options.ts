/** The rows of the option table that control a command: seeds, limits of a search, and output. */
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import * as types from '../../harness/options/value-types.ts';
import { seedMax } from '../../harness/spec/spec.ts';
import type { OptionTable } from './definition.ts';

/** The most runs that one command performs. */
export const runsMax = 1e9;

/** The consistency models that a scorecard compares, strongest first. */
export const scorecardModels = [
  'strict-serializable',
  'serializable',
  'snapshot-isolation',
  'repeatable-read',
  'read-atomic',
  'read-committed',
  'read-uncommitted',
] as const;

/** One of Jepsen's options that has no effect here. It is accepted so that a command line of Maelstrom works. */
const ignored = (flags: string) =>
  ({
    flags,
    type: flags.includes('<') ? types.text : types.flag,
    group: 'Output',
    help: undefined,
    commands: ['bin'],
    goesTo: 'terminal',
  }) as const;

export const commandOptions = {
  schedule: {
    flags: '--schedule <file>',
    type: types.text,
    group: 'Faults',
    help: 'run the test and the timed faults in this schedule file; command-line options override the file',
    commands: ['test', 'bin'],
  },
  failFast: {
    flags: '--fail-fast',
    type: types.flag,
    group: 'Verdict',
    help: 'heal and stop as soon as an online check detects a violation; most checks run only at the end',
    commands: ['test'],
  },
  seed: {
    flags: '--seed <n>',
    type: types.integer('a seed', 0, seedMax),
    group: 'Seeds and repetition',
    help: `the random seed, from 0 to ${seedMax} (default: a new one, which is printed)`,
    commonHelp: 'the random seed, to reproduce a run',
    commands: ['test', 'bin', 'explore', 'scorecard'],
    variants: {
      explore: {
        group: 'Search',
        help: `the seed of the search, from 0 to ${seedMax} (default: a new one, which is printed)`,
      },
    },
    goesTo: 'spec',
  },
  runs: {
    flags: '--runs <n>',
    type: types.integer('runs', 1, runsMax),
    group: 'Seeds and repetition',
    help: 'run this many consecutive seeds, starting at --seed, on all cores',
    commonHelp: 'run this many seeds, up to the first violation',
    commands: ['test', 'bin', 'scorecard', 'replay'],
    variants: {
      replay: {
        type: types.integer('runs', 1, 10_000),
        help: 'how often to repeat a test that runs in real time (default: 5)',
      },
      scorecard: {
        type: types.integer('seeds', 1, 100_000),
        group: 'Scorecard',
        help: 'the number of seeds for each row',
        default: 5,
      },
    },
  },
  testCount: {
    flags: '--test-count <n>',
    type: types.integer('runs', 1, runsMax),
    group: 'Seeds and repetition',
    help: 'the same as --runs',
    commands: ['bin'],
    goesTo: 'terminal',
  },
  forMs: {
    flags: '--for <s>',
    type: types.duration(86_400),
    group: 'Seeds and repetition',
    help: 'run seeds for this long, such as 5m; --runs limits their number',
    commands: ['test', 'bin', 'explore', 'shrink'],
    variants: {
      explore: {
        group: 'Search',
        help: 'how long to search, such as 90 or 5m; ten minutes in real time',
        default: 60_000,
      },
      shrink: { help: 'the time limit for shrinking; five minutes in real time', default: 60_000 },
    },
  },
  rounds: {
    flags: '--rounds <n>',
    type: types.integer('rounds', 1, 1e9),
    group: 'Search',
    help: 'search for this many rounds instead of a fixed time, which makes the result reproducible in the simulator',
    commands: ['explore'],
  },
  breadth: {
    flags: '--breadth <n>',
    type: types.integer('a multiplier', 1, 10_000),
    group: 'Search',
    help: 'multiply the runs per round, to occupy many workers; it affects what is found (default: 1, or with --queue 16 in the simulator and 4 in real time)',
    commands: ['explore'],
  },
  shrinkForMs: {
    flags: '--shrink-for <s>',
    type: types.duration(86_400),
    group: 'Search',
    help: 'the time limit for shrinking each finding (default: 30, 120 for Node.js programs, or no limit with --rounds; 300 in real time)',
    commands: ['explore'],
  },
  cover: {
    flags: '--cover <packages>',
    type: types.names,
    group: 'Search',
    help: 'include these npm packages in the code coverage of simulated Node.js programs',
    commands: ['explore'],
  },
  shard: {
    flags: '--shard <part>',
    type: types.shard,
    group: 'Seeds and repetition',
    help: 'run only this part of --runs, such as 2/4; needs --seed',
    commands: ['test'],
  },
  queue: {
    flags: '--queue <url>',
    type: types.text,
    group: 'Seeds and repetition',
    help: `distribute the runs to ${asTyped('ftest worker')} processes through this Redis (redis://…)`,
    commands: ['test', 'explore'],
    variants: { explore: { group: 'Search' } },
  },
  expect: {
    flags: '--expect <kind>',
    type: types.oneOf(['violation', 'limit']),
    group: 'Verdict',
    help: 'exit with 0 if this is found and with 1 if not: violation, or limit (a known limitation of the target)',
    commands: ['test', 'bin', 'merge'],
    goesTo: 'terminal',
  },
  keepGoing: {
    flags: '--keep-going',
    type: types.flag,
    group: 'Seeds and repetition',
    help: 'continue after the first violation, with --runs or --for',
    commands: ['test', 'bin', 'explore'],
    variants: { explore: { group: 'Search', help: 'continue after the first violation, and report one of each kind' } },
  },
  workers: {
    flags: '--workers <n>',
    type: types.integer('threads', 1, 256),
    group: 'Search',
    help: 'the number of worker threads, or of clusters that run at once (default: one per core; for clusters, only while the machine is mostly idle)',
    commands: ['explore', 'worker', 'check'],
    variants: {
      check: { group: 'Limits', help: 'the number of threads that check keys (default: one per core)' },
    },
  },
  atLeast: {
    flags: '--at-least <model>',
    type: types.oneOf(scorecardModels),
    group: 'Scorecard',
    help: 'exit with 1 if a run violates this model',
    commands: ['scorecard'],
    goesTo: 'terminal',
  },
  html: {
    flags: '--html <file>',
    type: types.text,
    group: 'Scorecard',
    help: 'write the scorecard to this HTML file',
    commands: ['scorecard', 'check'],
    variants: {
      check: { group: 'Output', help: 'write a report with the evidence to this HTML file' },
    },
  },
  store: {
    flags: '--store <folder>',
    type: types.text,
    group: 'Output',
    help: 'the folder in which runs are stored',
    default: 'store',
    commands: ['test', 'bin', 'explore', 'scorecard', 'shrink', 'open', 'playground', 'serve'],
  },
  report: {
    flags: '--no-report',
    type: types.flag,
    group: 'Output',
    help: 'do not write the HTML report',
    default: true,
    commands: ['test', 'bin', 'explore', 'scorecard', 'shrink'],
  },
  junit: {
    flags: '--junit <file>',
    type: types.text,
    group: 'Output',
    help: 'also write the verdict to this JUnit XML file',
    commands: ['test', 'bin', 'merge'],
  },
  kind: {
    flags: '--kind <kind>',
    type: types.oneOf(['app', 'stack', 'service', 'state-machine']),
    group: 'Target',
    help: 'app (a Node.js application), stack (a Compose file), service (a program with an HTTP or TCP API), or state-machine (a protocol for the simulator) (default: service with --command or --port, app for a Node.js project with PostgreSQL or Redis unless its Compose file builds an image, stack if there is a Compose file, otherwise state-machine)',
    commands: ['init'],
  },
  language: {
    flags: '--language <name>',
    type: types.oneOf(['python', 'go', 'javascript']),
    group: 'Target',
    help: "the language of the stack's client: python, go, or javascript (default: that of the project, otherwise python)",
    commands: ['init'],
  },
  command: {
    flags: '--command <text>',
    type: types.text,
    group: 'Target',
    help: 'the shell command that starts a node of the service',
    commands: ['init'],
  },
  port: {
    flags: '--port <n>',
    type: types.integer('a port', 1, 65_535),
    group: 'Target',
    help: 'the port on which clients reach a node (default: 8080)',
    commands: ['init', 'serve', 'replay'],
    variants: {
      replay: {
        type: types.integer('a port', 0, 65_535),
        group: 'Debugging',
        help: 'the port for --inspect on 127.0.0.1; 0 selects a free one (default: 9229)',
      },
      serve: {
        type: types.integer('a port', 0, 65_535),
        help: 'the port to listen on; 0 selects a free one',
        default: 7357,
      },
    },
  },
  inspect: {
    flags: '--inspect',
    type: types.flag,
    group: 'Debugging',
    help: 'wait for a debugger, and stop at the last step before the violation',
    commands: ['replay'],
  },
  stopAtMs: {
    flags: '--stop-at <seconds>',
    type: types.duration(86_400),
    group: 'Debugging',
    help: 'with --inspect, stop instead at the steps that have this time in the trace',
    commands: ['replay'],
  },
  yes: {
    flags: '--yes',
    type: types.flag,
    group: 'Target',
    help: 'use the defaults instead of prompting',
    commands: ['init'],
    goesTo: 'terminal',
  },
  run: {
    flags: '--run <name>',
    type: types.text,
    group: 'Target',
    help: 'remove only the resources of this run, and keep images',
    commands: ['clean'],
  },
  json: {
    flags: '--json',
    type: types.flag,
    group: 'Output',
    help: 'print the result as one JSON object on stdout',
    commonHelp: 'print the result as JSON',
    commands: [
      'test',
      'bin',
      'explore',
      'scorecard',
      'check',
      'shrink',
      'replay',
      'merge',
      'report',
      'list',
      'doctor',
      'clean',
    ],
    goesTo: 'terminal',
  },
  quiet: {
    flags: '--quiet',
    type: types.flag,
    group: 'Output',
    help: 'print only the summary, without progress',
    commands: ['test', 'bin', 'explore', 'scorecard', 'worker', 'check'],
    variants: {
      worker: { help: 'print nothing' },
      check: { help: 'print only the verdict, without progress or evidence' },
    },
  },
  ssh: ignored('--no-ssh'),
  username: ignored('--username <user>'),
  password: ignored('--password <password>'),
  sshPrivateKey: ignored('--ssh-private-key <file>'),
  strictHostKeyChecking: ignored('--strict-host-key-checking'),
  leaveDbRunning: ignored('--leave-db-running'),
  loggingJson: ignored('--logging-json'),
} as const satisfies OptionTable;
