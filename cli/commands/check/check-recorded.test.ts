/** Checks the recorded histories through the CLI, which must infer each workload from the ops. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { hasRecorded, recordedPath } from '../../../dev/testing/outside.ts';
import { checkableWorkloads } from '../../../history-check/workloads.ts';
import { ftestHere } from '../../testing/here.ts';

const histories = recordedPath('histories');

interface Recorded {
  readonly file: string;
  readonly workload: string;
  readonly 'valid?': boolean;
}

/** multi-register.edn states its initial values only in a comment. */
const options: Readonly<Record<string, readonly string[]>> = {
  'multi-register.edn': ['--initial', '{:x 0 :y 0}'],
};

describe.runIf(hasRecorded)('recorded histories', () => {
  test.each(['etcd', 'knossos'])('from %s get the same verdicts as from other checkers', async (folder) => {
    const recorded = readFileSync(join(histories, folder, 'verdicts.jsonl'), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Recorded)
      .filter(({ workload }) => checkableWorkloads.has(workload));
    expect(recorded.length).toBeGreaterThan(40);
    const files = recorded.map(({ file }) => file).filter((file) => options[file] === undefined);
    const { stdout, stderr } = await ftestHere(['check', ...files, '--json'], { cwd: join(histories, folder) });
    expect(stderr).toBe('');
    const judged = JSON.parse(stdout).files as { file: string; workload: string; valid: unknown; reason?: string }[];
    for (const [file, words] of Object.entries(options)) {
      if (!recorded.some((one) => one.file === file)) continue;
      const alone = await ftestHere(['check', file, ...words, '--json'], { cwd: join(histories, folder) });
      judged.push(JSON.parse(alone.stdout));
    }
    const verdicts = new Map(judged.map((one) => [one.file, one]));
    for (const { file, workload, 'valid?': valid } of recorded) {
      const found = verdicts.get(file)!;
      expect(found.valid, file).toBe(valid);
      const plain = workload === 'cas-register' && found.workload === 'register' ? 'cas-register' : found.workload;
      expect(plain, file).toBe(workload);
    }
  });
});
