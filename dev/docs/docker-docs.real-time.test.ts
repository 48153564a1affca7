/** Runs the manual's example service in containers or namespaces. Runtimes that are unavailable are skipped. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';
import type { Results } from '../../harness/results/results.ts';
import { runsOf, whyNoDocker } from '../../runtime/testing/docker.ts';
import { namespaceRunsOf, whyNoNamespaces } from '../../runtime/testing/namespaces.ts';
import { sampled } from '../testing/cases.ts';
import { casesIf } from '../testing/outside.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const folder = temporaryFolder();
const page = (name: string): string => readFileSync(join(root, 'docs', name), 'utf8');

const available = [
  { runtime: 'namespace', runsOf: namespaceRunsOf, missing: whyNoNamespaces },
  { runtime: 'docker', runsOf, missing: whyNoDocker },
].filter(({ missing }) => missing === undefined);
const subjects = casesIf(available.length > 0, 'the documented command', () => sampled(available, 1));

const text = page('reference/target-definition.md');
for (const [, name, code] of [...text.matchAll(/^```(?:js|ts)\n\/\/ (\S+)\n([\s\S]*?)^```$/gm)].slice(0, 2)) {
  writeFileSync(join(folder, name as string), code as string);
}
/** The documented commands. The one without --runtime uses Docker. */
const lines = [...text.matchAll(/npx ftest (late-store .*?) *#/g)].map(([, line]) => line as string);

test.each(subjects)(
  'the documented command finds the violation in the $runtime runtime',
  async ({ runtime, runsOf }) => {
    const line = lines.find((each) => each.includes('--runtime namespace') === (runtime === 'namespace')) as string;
    // The seed fixes the order of the kills, but not their timing.
    const args = [...line.split(' '), '--seed', '1', '--json', '--quiet', '--no-report'];
    async function run(): Promise<Results> {
      const { stdout } = await ftestHere(args, { cwd: folder, oneCore: true });
      expect(await runsOf((owner) => owner === process.pid)).toEqual(new Set());
      return JSON.parse(stdout) as Results;
    }
    let results = await run();
    // On a busy machine, five seconds may not be enough to trigger the bug.
    while (results.valid !== false) results = await run();
    expect(results).toMatchObject({ target: 'late-store', runtime, valid: false });
    expect(results.checkers.linearizable).toMatchObject({ valid: false });
    expect(results.reproduce).toContain(' --config ftest.config.ts ');

    const { stdout: seen } = await ftestHere(['doctor', '--json'], { cwd: folder });
    const [partition] = JSON.parse(seen).faults;
    expect(partition).toMatchObject({ nemesis: 'partition', refusals: { [runtime]: null, 'late-store': null } });
  },
);
