import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { inspectMachine } from '../../engine/machine/inspect-machine.ts';
import { isSupervisorPlatform } from '../../harness/systems/native-platform.ts';
import { nodeSupportOf } from '../../runtime/sim/nodejs/node-support.ts';
import { describeMachine } from './doctor.ts';

const systems = Array.from({ length: 30 }, (_, i) => `store-${i}`);
const program = (name, found) => ({ name, found, otherwise: `apt-get install ${name}` });
const machine = {
  general: [program('node', '24.1.0'), program('docker', null), program('kernel: netem', null)],
  bySystem: new Map(systems.map((name, i) => [name, [program('sh', '/bin/sh'), program(name, i === 3 ? null : '/')]])),
  runtimes: ['sim', 'process', 'namespace'],
  faults: [],
  nodeSupport: nodeSupportOf('24.1.0'),
};

test('doctor fits one screen, with what works, what is missing, and the remedy', () => {
  const text = describeMachine(machine, 80);
  const lines = text.split('\n');
  expect(lines.length).toBeLessThanOrEqual(24);
  expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(80);
  expect(text).toMatch(/^Works\n.*the simulator supports.* store-2, store-4,/s);
  expect(text).toMatch(/^Missing\n +docker +apt-get install docker\n +servers +store-3\n\n/m);
});

test.each(['23.1.0', '99.0.0'])('doctor reports that the simulator does not support Node %s', (version) => {
  const text = describeMachine({ ...machine, nodeSupport: nodeSupportOf(version) }, 200);
  expect(text).not.toContain('the simulator supports');
  expect(text).toContain(nodeSupportOf(version).message);
});

test('doctor shows how to install a target, and its faults in each runtime', () => {
  const target = {
    name: 'store-3',
    runtimes: ['docker', 'namespace', 'process'],
    programs: machine.bySystem.get('store-3'),
    faults: [
      { nemesis: 'kill', refusals: { namespace: null, process: null } },
      { nemesis: 'rate', refusals: { namespace: null, process: 'it shares the network' } },
      ...['hold', 'reorder'].map((nemesis) => ({ nemesis, refusals: { namespace: 'TCP', process: 'TCP' } })),
    ],
  };
  const text = describeMachine({ ...machine, target }, 80).replace(/ +/g, ' ');
  expect(text).toContain('store-3 apt-get install store-3');
  expect(text).toContain('--runtime docker\n docker apt-get install docker');
  expect(text).toContain(' faults kill\n faults in namespace rate\n');
  expect(text).toContain(' rate in process: it shares the network\n hold, reorder TCP\n');
});

test('doctor rejects an unknown target', async () => {
  await expect(inspectMachine(undefined, 'rfat')).rejects.toThrow('did you mean raft?');
});

const inUserNamespace = (script) =>
  spawnSync('unshare', ['--map-root-user', 'sh', '-c', script, process.execPath], { encoding: 'utf8' });

test.skipIf(!isSupervisorPlatform() || inUserNamespace('true').status !== 0)(
  'doctor says whether the supervisor works, and what to change if not',
  () => {
    const doctor = '"$0" dist/cli/main.js doctor';
    expect(inUserNamespace(doctor).stdout).toContain('also runs databases');
    // The limit applies only inside the new namespace.
    const { stdout } = inUserNamespace(`echo 0 > /proc/sys/user/max_user_namespaces && ${doctor}`);
    expect(stdout).not.toContain('also runs databases');
    expect(stdout).toMatch(/^ +supervisor .*apparmor_restrict_unprivileged_userns=0/ms);
  },
);
