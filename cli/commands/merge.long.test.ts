import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { mergeShards } from '../../engine/runs/merge.ts';
import { partOf } from '../../engine/spec/seed-range.ts';
import { sampleRun } from '../../reports/testing/sample.ts';
import { temporaryFolder } from '../testing/ftest.ts';
import { ftestHere, rejection } from '../testing/here.ts';

const cwd = temporaryFolder();

describe('shards', () => {
  test('partition the seeds in order and evenly', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 50 }), fc.nat(1000), fc.nat(200), (of, first, runs) => {
        const parts = Array.from({ length: of }, (_, i) => partOf({ number: i + 1, of }, first, runs));
        const seeds = parts.flatMap((part) => Array.from({ length: part.runs }, (_, i) => part.first + i));
        expect(seeds).toEqual(Array.from({ length: runs }, (_, i) => first + i));
        const sizes = parts.map((part) => part.runs);
        expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
      }),
    );
  });

  test('merge into the result of an unsharded search', () => {
    const { results, spec } = sampleRun({ ops: 10 });
    /** Simulates one machine that runs these seeds. */
    const done = (valids: readonly boolean[], first: number, keepGoing: boolean) => {
      const end = keepGoing ? -1 : valids.indexOf(false);
      const each = (end < 0 ? valids : valids.slice(0, end + 1)).map((valid, i) => ({
        ...results,
        valid,
        seed: first + i,
      }));
      return { each, firstFailure: each.find(({ valid }) => !valid) ?? null };
    };
    const runs = fc.array(
      fc.integer({ min: 0, max: 9 }).map((one) => one > 0),
      { minLength: 1, maxLength: 30 },
    );
    fc.assert(
      fc.property(runs, fc.integer({ min: 1, max: 6 }), fc.boolean(), (valids, of, keepGoing) => {
        const whole = done(valids, 7, keepGoing);
        const shards = Array.from({ length: of }, (_, i) => {
          const { first, runs: count } = partOf({ number: i + 1, of }, 7, valids.length);
          const { each, firstFailure } = done(valids.slice(first - 7, first - 7 + count), first, keepGoing);
          const shard = { number: i + 1, of, spec, runs: valids.length, keepGoing, store: 'store', each };
          return { firstFailure, interrupted: false, shard };
        });
        const merged = mergeShards(shards.reverse());
        expect(merged.each).toEqual(whole.each);
        expect(merged.failing?.firstFailure ?? null).toEqual(whole.firstFailure);
        expect(merged.missingShards).toEqual([]);
      }),
    );
  });
});

const buggy = [
  'raft',
  '--bug',
  'reads-from-followers',
  '--nemesis',
  'partition',
  '--nemesis-interval',
  '1',
  '--nodes',
  '3',
];
const many = [...buggy, '--time-limit', '1', '--seed', '1', '--runs', '12', '--keep-going', '--quiet', '--no-report'];

/** Removes timings and store paths, which differ between machines. */
const alike = (text: string): string =>
  text.replace(/time="[^"]*"|"wallMs":\d+|(?<=simulated in )\S+ m?s|[^"\s]*store\/raft-[^"\s]*/g, '…');

describe('ftest merge', () => {
  test('matches an unsharded search in summary, JSON, junit.xml, and exit code', async () => {
    const whole = await ftestHere([...many, '--store', 'whole/store', '--junit', 'whole.xml'], { cwd });
    const wholeJson = await ftestHere([...many, '--store', 'whole/store', '--json'], { cwd });
    expect(whole.code).toBe(1);
    const printed = join(cwd, 'printed');
    mkdirSync(printed);
    for (const number of [1, 2, 3]) {
      const store = ['--store', `machine-${number}/store`];
      const shard = await ftestHere([...many, ...store, '--shard', `${number}/3`, '--json'], { cwd });
      expect(JSON.parse(shard.stdout).runs).toBe(4);
      writeFileSync(join(printed, `${number}.json`), shard.stdout);
    }
    const stores = ['machine-1/store', 'machine-2/store', 'machine-3'];
    const merged = await ftestHere(['merge', ...stores, 'printed', '--junit', 'merged.xml'], { cwd });
    expect(merged.stderr).toBe('');
    expect(merged.code).toBe(1);
    expect(alike(merged.stdout)).toBe(alike(whole.stdout));
    expect(merged.stdout).toMatch(/^ {2}store +machine-\d\/store\/raft-register-partition\//m);
    const [one, other] = ['merged.xml', 'whole.xml'].map((name) => alike(readFileSync(join(cwd, name), 'utf8')));
    expect(one).toBe(other);
    const mergedJson = await ftestHere(['merge', 'printed', '--json', '--expect', 'violation'], { cwd });
    expect(mergedJson.code).toBe(0);
    expect(alike(mergedJson.stdout)).toBe(alike(wholeJson.stdout));
    // `ftest check` still accepts a store that contains shards.
    expect((await ftestHere(['check', 'machine-1', '--quiet'], { cwd })).code).toBeLessThan(2);
  });

  test('is unknown if a shard is missing, and rejects shards of different tests', async () => {
    const echo = ['echo', '--time-limit', '1', '--runs', '3', '--quiet', '--no-report', '--store', 'echo'];
    const shard = (part: string, seed = '1') => ftestHere([...echo, '--seed', seed, '--shard', part], { cwd });
    const merge = (...args: readonly string[]) => ftestHere(['merge', 'echo', ...args], { cwd });
    expect(await merge()).toMatchObject(rejection('file-access', 'echo'));
    await shard('1/3');
    await shard('3/3');
    const part = await merge();
    expect(part.code).toBe(2);
    expect(part.stdout).toEqual(mentioning('2 runs', '1 and 3', '2 valid', '2/3 is missing'));
    await shard('2/3');
    await shard('2/3');
    expect(await merge()).toMatchObject({
      code: 0,
      stdout: mentioning('3 runs', '1 to 3', '3 valid'),
    });
    expect(await merge('--expect', 'violation')).toMatchObject({ code: 1 });
    await shard('1/3', '2');
    expect(await merge()).toMatchObject(rejection('conflict', 'different tests'));
  });

  test('rejects JSON that is not a shard result', async () => {
    writeFileSync(join(cwd, 'other.json'), '{"valid":true}');
    expect(await ftestHere(['merge', 'other.json'], { cwd })).toMatchObject(
      rejection('not-a-run', 'other.json', '--shard'),
    );
  });
});
