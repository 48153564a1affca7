import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { ftest, temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';

/** Mounts 256 KiB, which is too small for the history of a one-minute run. */
function mountSmallDisk(folder: string): boolean {
  mkdirSync(folder);
  return spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=256k', 'tmpfs', folder]).status === 0;
}

describe('a disk that fills up during the run', () => {
  const cwd = temporaryFolder();
  const store = join(cwd, 'small');
  const mounted = mountSmallDisk(store);
  afterAll(() => {
    if (mounted) spawnSync('umount', [store]);
  });

  test('exits with 255 and leaves a history that can be checked and replayed', async (context) => {
    if (!mounted) context.skip('mounting a tmpfs requires root');
    const { code, stdout, stderr } = await ftest(['raft', '--seed', '1', '--store', store, '--json', '--quiet'], {
      cwd,
    });
    expect(stderr).toMatch(/^ftest: .*disk is full.*ENOSPC/);
    expect(stdout).toBe('');
    expect(code).toBe(255);

    const folder = realpathSync(join(store, 'latest'));
    const lines = readFileSync(join(folder, 'history.jsonl'), 'utf8').split('\n');
    expect(lines.length).toBeGreaterThan(500);
    expect(lines.at(-1)).toBe('');
    const checked = await ftestHere(['check', folder, '--json'], { cwd });
    expect(JSON.parse(checked.stdout)).toMatchObject({ valid: true });
    const replayed = await ftestHere(['replay', folder], { cwd });
    expect(replayed.stdout).toMatch(/^identical .*(?:incomplete|truncated|cut short)/);
    expect(replayed.code).toBe(0);
  });

  test.for(['raft --runs 50', 'explore raft --rounds 3 --workers 1 --shrink-for 1'])(
    '%s still exits with 1 after a violation',
    async (command, context) => {
      if (!mounted) context.skip('mounting a tmpfs requires root');
      expect(() => writeFileSync(join(store, 'filler'), Buffer.alloc(2 ** 20))).toThrow('ENOSPC');
      const options = '--bug stale-read --nemesis partition --time-limit 10 --nemesis-interval 2 --seed 1 --json';
      const { code, stdout, stderr } = await ftest([...`${command} ${options}`.split(' '), '--store', store], { cwd });
      expect(stderr).toMatch(/warning: .*ENOSPC/);
      expect([code, JSON.parse(stdout).valid]).toEqual([1, false]);
    },
  );
});
