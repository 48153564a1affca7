import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { ftest } from '../../cli/testing/ftest.ts';
import { hasSupervisor } from '../../runtime/sim/linux/testing/machines.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';

/** The main thread counts its attempts while it waits, and holds for most of each the lock that the other thread needs. */
function projectWith(goal) {
  const cwd = folderWith({
    'wait.c': `#include <pthread.h>
      #include <stdio.h>
      #include <unistd.h>
      static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
      static volatile long progress, attempts;
      static void *finish(void *unused) { usleep(5000); pthread_mutex_lock(&lock); progress = 1; pthread_mutex_unlock(&lock); return unused; }
      int main(void) {
        pthread_t other;
        pthread_mutex_lock(&lock);
        pthread_create(&other, 0, finish, 0);
        while (progress < ${goal}) { attempts++; pthread_mutex_unlock(&lock); pthread_mutex_lock(&lock); }
        fprintf(stderr, "up after %ld attempts\\n", attempts);
        pause();
      }`,
    'ftest.config.mjs': `import { defineConfig, defineScenario, defineTarget } from 'ftest';
      const wait = defineTarget({ name: 'wait', sizes: [1], clientPorts: [80], plan: () => ({ command: ['./wait'], readyInLog: /up/ }) });
      export default defineConfig({ targets: [wait], workloads: [defineScenario('starts', async () => {})] });`,
  });
  execFileSync('cc', ['-pthread', '-o', 'wait', 'wait.c'], { cwd });
  return cwd;
}

const run = (cwd, ...args) => ftest(args, { cwd, environment: { FTEST_STEP_LIMIT: '1' } });
const firstRun = ['wait', '--runtime', 'sim', '--seed', '1', '--json', '--no-report'];
const logOf = (cwd, { store }) => execFileSync('cat', [`${store}/nodes/n1.log`], { cwd, encoding: 'utf8' });

describe.runIf(hasSupervisor && process.arch === 'x64')('a loop that counts without system calls', () => {
  test('loses its turn after the same number of passes in every run', async () => {
    const cwd = projectWith(1);
    const first = await run(cwd, ...firstRun);
    const results = JSON.parse(first.stdout);
    expect(first.stderr).toMatch(/starting again with --yield-at 0x[\da-f]+/);
    expect(results.valid).toBe(true);
    expect(logOf(cwd, results)).toMatch(/up after [1-9]\d* attempts/);

    const second = await run(cwd, ...results.reproduce.replace(/^.*? wait /, 'wait ').split(' '), '--json');
    expect(second.stderr).not.toContain('starting again');
    expect(logOf(cwd, JSON.parse(second.stdout))).toBe(logOf(cwd, results));
  });

  test('is not a finding of a search', async () => {
    const args = 'explore wait --runtime sim --seed 1 --workers 1 --rounds 1 --no-report';
    const { stdout, stderr } = await run(projectWith(1), ...args.split(' '));
    expect(stderr).toContain('starting again with --yield-at');
    expect(stdout).toContain('no violation found');
  });

  test('still ends the run if no other thread can end it', async () => {
    const { code, stderr } = await run(projectWith(2), ...firstRun);
    expect({ code, stderr }).toEqual({ code: 254, stderr: expect.stringContaining('stayed in a loop at --yield-at') });
  });
});
