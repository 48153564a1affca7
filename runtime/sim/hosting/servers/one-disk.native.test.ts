/** Runs one Node.js program in the Node.js simulator and under the supervisor, and compares what power failures leave. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { isThorough } from '../../../../dev/testing/cases.ts';
import { diskModels } from '../../../../harness/options/spec-options.ts';
import { defaultSpec } from '../../../../harness/spec/spec.ts';
import { hasSupervisor } from '../../linux/testing/machines.ts';
import { simulate } from '../simulate.ts';
import { SimulatedMachines } from './machines.ts';

/** Prints the files that have survived, and then changes them at random. */
function program(seed) {
  const fs = require('node:fs');
  const { O_CREAT, O_DSYNC, O_WRONLY } = fs.constants;
  const show = (path) => {
    const stats = fs.lstatSync(path);
    if (stats.isDirectory()) {
      console.log(path);
      for (const name of fs.readdirSync(path).sort()) show(`${path}/${name}`);
    } else if (stats.isSymbolicLink()) console.log(path, fs.readlinkSync(path));
    else {
      const runs = fs.readFileSync(path, 'latin1').replace(/(.)\1{3,}/gs, (run) => `${run[0]}*${run.length} `);
      const time = stats.mtimeMs < 1e9 ? stats.mtimeMs : 'recent';
      console.log(path, JSON.stringify(runs), stats.mode.toString(8), stats.nlink, time);
    }
  };
  const roots = ['/data', 'outside', '/dev/shm'];
  for (const root of roots) show(root);

  fs.appendFileSync('/data/boots', 'x', { flush: true });
  const boot = fs.statSync('/data/boots').size;
  let state = 7919 * seed + boot;
  const pick = (items) => {
    state = (state * 48_271) % 2_147_483_647;
    return items[state % items.length];
  };
  const sync = (path) => fs.fsyncSync(fs.openSync(path, 'r'));
  const changes = [
    (path) => fs.writeFileSync(path, pick('abcdef')),
    (path) => fs.appendFileSync(path, pick('ghijkl')),
    (path) => fs.truncateSync(path, pick([0, 1, 3])),
    (path) => fs.chmodSync(path, pick([0o700, 0o750])),
    (path) => fs.utimesSync(path, 1, pick([2, 3])),
    (path) => fs.symlinkSync('target', path),
    (path) => fs.mkdirSync(path),
    (path) => fs.rmdirSync(path),
    (path) => fs.unlinkSync(path),
    (path, other) => fs.renameSync(path, other),
    (path, other) => fs.linkSync(path, other),
  ];
  const changeAtRandom = (count, actions) => {
    for (let i = 0; i < count; i++) {
      const root = pick(roots);
      const [path, other] = [0, 1].map(() => `${root}/${pick(['a', 'b', 'c', 'd', 'e', 'd/a', 'd/b', 'e/a'])}`);
      try {
        pick(actions)(path, other);
      } catch (error) {
        if (error.syscall === undefined) throw error;
      }
    }
  };
  fs.writeFileSync('/data/pages', '-'.repeat(8 * 4096), { flush: true });
  changeAtRandom(150, [...changes, sync, sync]);
  for (const folder of ['.', ...roots]) sync(folder);
  for (let page = 0; page < 8; page++) {
    const fd = fs.openSync('/data/pages', O_WRONLY | O_CREAT | (page === 7 ? O_DSYNC : 0));
    fs.writeSync(fd, `page ${page}`, page * 4096);
  }
  changeAtRandom(100, changes);
  fs.writeFileSync('/dev/shm/synced', 'x', { flush: true });
  fs.appendFileSync('/data/log', `boot ${boot}\n`);
}

const linesOf = (seed, diskModel, plan) =>
  simulate(seed, async (world) => {
    const spec = { ...defaultSpec('app', 'set', seed, 1), options: { diskModel } };
    const machines = new SimulatedMachines(world, { spec, nodeIds: [], system: {}, faults: ['torn-write'] }, {});
    await machines.makePod({ id: 'n1', hostNames: [], ports: [] });
    const { sandbox, disk, followLogs } = await machines.sandboxOf('n1', plan);
    const lines = [];
    await sandbox.create();
    await followLogs((line) => lines.push(`logged ${line}`));
    for (let boot = 1; boot <= 4; boot++) {
      await sandbox.attach((line) => lines.push(line));
      await sandbox.start();
      lines.push(`exit ${await sandbox.wait()}`);
      if (boot === 2) await disk.inject({ f: 'torn-write' });
      await disk.failPower();
    }
    return lines;
  });

/** The first case renames a hard link of a symbolic link to another. */
const cases = Array.from({ length: isThorough ? 24 : 3 }, (_, i) => [diskModels[i % 3], 4 + ((i + 21) % 24)]);

test.runIf(hasSupervisor).for(cases)('both front ends keep the same files on %s, seed %i', async ([model, seed]) => {
  const workingFolder = mkdtempSync(join(tmpdir(), 'ftest-one-disk-'));
  onTestFinished(() => rmSync(workingFolder, { recursive: true }));
  writeFileSync(join(workingFolder, 'main.cjs'), `(${program})(${seed})`);
  mkdirSync(join(workingFolder, 'outside/d'), { recursive: true });
  for (const name of ['a', 'd/a']) writeFileSync(join(workingFolder, 'outside', name), 'real');
  const plan = { command: ['node', 'main.cjs'], workingFolder, volumes: ['/data'], logFiles: ['/data/log'] };
  const lines = await linesOf(seed, model, plan);
  expect(await linesOf(seed, model, { ...plan, simulator: 'native' })).toEqual(lines);
  expect(lines.filter((line) => /^exit|^logged|^\/dev\/shm\//.test(line))).toEqual(
    [1, 2, 3, 4].flatMap((boot) => [`logged boot ${boot}`, 'exit 0']),
  );
  expect(lines).toContainEqual(expect.stringMatching(/^outside\//));
});
