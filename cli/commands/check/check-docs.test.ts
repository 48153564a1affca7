/** Holds the pages on checking to the command. */
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { consistencyModels } from '../../../judging/object-workloads.ts';
import { transactionModelsByName } from '../../../judging/transaction-workloads.ts';
import { judgedWorkloads } from '../../../judging/workloads.ts';
import { temporaryFolder } from '../../testing/ftest.ts';
import { ftestHere } from '../../testing/here.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const page = readFileSync(join(root, 'docs/checking.md'), 'utf8');
const cwd = temporaryFolder();
symlinkSync(join(root, 'docs'), join(cwd, 'docs'));

/** The cells of each row of the tables with this header. */
function table(header: string): string[][] {
  const [, ...tables] = page.split(`\n| ${header}`);
  const rows = tables.flatMap((text) => text.split('\n\n')[0]!.split('\n').slice(2));
  return rows.map((row) => row.split(/(?<!\\)\|/).map((cell) => cell.trim()));
}

const withoutTimes = (text: string): string => text.replace(/\d+ ms/g, 'N ms').trim();

describe('docs/checking.md', () => {
  test('names every workload, with its ops', () => {
    const rows = table('`--workload`');
    for (const { name, fs } of judgedWorkloads.values()) {
      const row = rows.find(([, names]) => names!.includes(`\`${name}\``));
      expect(row, name).toBeDefined();
      for (const f of fs) expect(row![3], name).toContain(f);
    }
  });

  test('names every model', () => {
    const names = table('`--model`').map(([, name]) => name);
    const known = [...consistencyModels, ...transactionModelsByName()].map(({ name }) => `\`${name}\``);
    expect(names.toSorted()).toEqual([...new Set(known)].sort());
  });

  test('names every option', async () => {
    const { stdout } = await ftestHere(['check', '--help']);
    const documented = table('option').map(([, name]) => /`(--[a-z-]+)/.exec(name!)![1]!);
    const options = [...stdout.matchAll(/^ {2}(--[a-z-]+)/gm)].map((match) => match[1]!);
    expect(documented.sort()).toEqual(options.sort());
  });

  /** Each command, and what the page shows below it. */
  const shownOutputs = [...page.matchAll(/^```sh\nnpx ftest (.+)\n```\n\n```\n([\s\S]*?)```$/gm)];

  test.each(shownOutputs.map(([, line, output]) => [line!, output!]))(
    'shows what ftest %s prints',
    async (line, output) => {
      expect(withoutTimes((await ftestHere(line.split(' '), { cwd })).stdout)).toBe(withoutTimes(output));
    },
  );

  test('has no command without what it prints', () => {
    expect(page.match(/^npx ftest/gm)).toHaveLength(shownOutputs.length);
  });

  test('shows what a verdict is as JSON', async () => {
    const args = ['check', 'docs/examples/stale-read.jsonl'];
    const shown = JSON.parse(/```json\n(\{\n {2}"file"[\s\S]*?)```/.exec(page)![1]!);
    const printed = JSON.parse((await ftestHere([...args, '--json'], { cwd })).stdout);
    expect(Object.keys(printed)).toEqual(Object.keys(shown));
    for (const field of ['workload', 'workloadFrom', 'model', 'order', 'anomalies', 'not', 'alsoNot', 'ops']) {
      expect(printed[field], field).toEqual(shown[field]);
    }
    for (const field of Object.keys(shown.evidence)) expect(printed.evidence).toHaveProperty(field);
  });
});
