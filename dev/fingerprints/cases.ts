/** The seeded commands whose results are compared. Each search ends after its rounds or stages, and never by time. */
import type { StandInName } from '../testing/images/stand-ins.ts';

export interface Case {
  /** The folder of this checkout in a copy of which the commands run. Without one, they run in an empty folder. */
  readonly project?: string;
  /** A shell command that runs first. */
  readonly prepare?: string;
  /** The images whose archives are in $IMAGE_ARCHIVES. */
  readonly images?: readonly StandInName[];
  /** The arguments of each ftest command in shell syntax, with the exit code that shows that it did its work. */
  readonly commands: readonly (readonly [exitCode: number, line: string])[];
}

const fixtures = 'dev/fingerprints/testing';
const tenBugs = 'examples/11-ten-bugs';
const harvested = 'races/command/testing/harvest';
const goSuite = 'suite/command/testing/go';

const explore = (rounds: number): string => `explore --seed $SEED --workers 1 --rounds ${rounds}`;
const races = 'races --seed $SEED --workers 1 --for 1h';
const test = 'test --seed $SEED';
const config = 'cp "$FIXTURES/applications.config.mjs" ftest.config.mjs';

export const cases: Readonly<Record<string, Case>> = {
  'machine-run': {
    commands: [
      [
        0,
        `${test} raft --nemesis partition,packet,kill,pause,clock,duplicate,reorder,lose-unfsynced,membership --nemesis-interval 1 --time-limit 30`,
      ],
      [0, `${test} 2pc --workload list-append --nemesis kill,pause --nemesis-interval 1 --time-limit 10`],
    ],
  },
  'machine-any-order': { commands: [[0, `${test} raft --nemesis any-order --nodes 3 --rate 40 --time-limit 3`]] },
  'machine-explore': { commands: [[1, `${explore(20)} raft --bug stale-read`]] },
  'machine-shrink': {
    commands: [
      [1, `${test} raft --bug stale-read --nemesis partition --runs 200`],
      [1, 'shrink store/latest --for 1h'],
      [1, 'replay store/schedules'],
    ],
  },
  maelstrom: {
    project: 'examples/nodes',
    commands: [
      [
        0,
        `${test} --bin ./broadcast.py --runtime sim -w broadcast --nemesis partition --nemesis-interval 1 --time-limit 4`,
      ],
      [0, `${test} --bin ./log.mjs --runtime sim -w kafka --time-limit 2 --rate 100`],
    ],
  },
  'node-server': {
    project: 'examples/9-express-store',
    commands: [
      [
        0,
        `${test} express-store --runtime sim --nemesis partition,kill,pause,clock,lose-unfsynced --nemesis-interval 1 --time-limit 8 --rate 20`,
      ],
      [0, `${explore(1)} express-store --runtime sim --time-limit 1 --rate 20 --continue`],
    ],
  },
  'native-run': {
    commands: [
      [
        0,
        `${test} etcd --runtime sim --nodes 3 --rate 10 --time-limit 20 --nemesis-interval 1 --nemesis partition,packet,kill,pause,clock,lose-unfsynced,torn-write,slow-disk,reset,stall,call-error,stop,slow-connection,operation`,
      ],
    ],
  },
  'native-explore': { commands: [[0, `${explore(2)} etcd --runtime sim --nodes 3 --workload register --continue`]] },
  'cluster-file': {
    project: 'examples/13-raft-store',
    prepare: 'go build -o kv .',
    commands: [[0, `${test} --nemesis partition,pause --nemesis-interval 1 --time-limit 5 --rate 20`]],
  },
  // Shrinking a finding of three nodes takes minutes, so this cluster has one.
  'cluster-explore': { project: fixtures, commands: [[1, `${explore(3)} --config redis.cluster.yaml`]] },
  scenario: {
    project: tenBugs,
    commands: [
      [1, `${explore(5)} wallet`],
      [0, `${test} signup --target-option version=fixed --audit rules/signup.sql --nemesis kill,reset,lost-response`],
    ],
  },
  stack: {
    project: 'dev/testing/images/shop',
    prepare: `sed -i 's|[./]*/node_modules:|../node_modules:|' plain.yml`,
    images: ['node', 'postgres', 'redis'],
    commands: [
      [
        0,
        `${test} plain --workload sales --runtime sim --image-archive $IMAGE_ARCHIVES --nemesis partition,kill,lose-unfsynced`,
      ],
    ],
  },
  'races-scenario': { project: tenBugs, commands: [[1, `${races} prices --config races.config.ts`]] },
  'races-test': {
    project: tenBugs,
    commands: [[1, `${races} wallet --test 'curl -fsX POST "$FTEST_URL/spend?id=1&amount=30"'`]],
  },
  'races-har-job': {
    project: fixtures,
    commands: [[1, `${races} billing --config applications.config.mjs --har visit.har`]],
  },
  'harvest-python': {
    project: harvested,
    // The suite runs in real time, which its fixture would otherwise contain.
    prepare: `${config} && sed -i 's/last_name="Lee"/&, date_joined="2026-01-01T00:00Z"/' django/project.py`,
    commands: [[1, `${races} django --stages 1 --harvest '$FTEST_PYTHON -B django/project.py test __main__'`]],
  },
  'harvest-node': {
    project: harvested,
    prepare: config,
    commands: [[1, `${races} express --stages 1 --harvest 'node --test node/suite.mjs'`]],
  },
  suite: { project: goSuite, commands: [[1, `${explore(20)} --suite 'go test ./bank -run "Withdrawal|Transfer"'`]] },
};
