/** The options that `--help` shows for the commands that have too many for one screen. `--help-all` shows the rest. */

import type { CommandName } from '../../engine/command-names.ts';
import type { GivenOptions } from '../../engine/options/table.ts';

/** A help text of one line for each option, by its library field, in the order in which they are shown. */
type CommonOptions<Command extends CommandName> = { readonly [Field in keyof GivenOptions<Command>]: string };

const config = 'the file with your targets (default: ftest.config.ts)';
const workload = 'the scenario, or the ops that clients perform';
const test = 'run this command as the scenario, in any language';
const nemesis = 'faults: partition, packet, kill, pause, clock, all, …';
const runtime = 'sim, process, namespace, docker, or external';
const seed = 'the random seed, to reproduce a result';
const runs = 'run this many seeds, up to the first violation';
const timeLimitMs = 'the duration of the load (default: 60 s)';
const json = 'print the result as JSON';

export const commonOptions: { readonly [Command in CommandName]?: CommonOptions<Command> } = {
  test: {
    config,
    compose: 'test a Docker Compose stack instead of a target',
    workload,
    test,
    nemesis,
    runtime,
    nodes: 'the number of nodes',
    timeLimitMs,
    seed,
    runs,
    json,
  },
  bin: {
    bin: 'the program that runs each node',
    workload: 'echo, broadcast, g-set, lin-kv, kafka, …',
    nodeCount: 'the number of nodes',
    nemesis,
    rate: 'the total number of ops per second',
    timeLimitMs,
    runtime: 'process or sim',
    seed,
    runs,
    json,
  },
  explore: {
    config,
    workload,
    test,
    suite: "find flaky tests, as in --suite 'go test ./...'",
    audit: 'a file of SQL queries that must return no rows',
    forMs: 'how long to search, such as 90 or 5m',
    nemesis: 'inject only these faults (default: varied)',
    runtime,
    keepGoing: 'continue after the first violation',
    workers: 'the number of runs at a time',
    seed,
    json,
  },
  races: {
    config,
    harvest: 'the command that runs your unchanged test suite',
    test: 'the command that runs your tests against FTEST_URL',
    har: 'race the requests in this recording of a browser',
    workload: 'race the requests of only this scenario',
    forMs: 'the time limit after the recording (default: 10m)',
    accept: 'accept the findings, so that only new ones fail',
    strict: 'also fail if only the replies differ',
    junit: 'also write the verdict to this JUnit XML file',
    seed,
    json,
  },
  check: {
    workload: 'the workload of the history (default: detected)',
    model: 'the consistency model',
    initial: 'the initial value of registers and counters',
    merge: 'merge all files into one history, ordered by time',
    timeoutMs: 'the time limit for each history',
    html: 'write a report with the evidence to this file',
    json,
  },
  scorecard: {
    config,
    workload: 'the transactions that clients perform',
    nemesis: 'the nemeses to compare',
    runs: 'the number of runs under each nemesis',
    atLeast: 'fail if this model is violated',
    html: 'write the scorecard to this file',
    json,
  },
};
