/** Runs the example in docs/guides/fast-check.md, and checks its tables against the exports. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'esbuild';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { check } from '../index.ts';
import * as arbitraries from './index.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const page = readFileSync(join(root, 'docs/guides/fast-check.md'), 'utf8');
const examples = [...page.matchAll(/^```ts\n([\s\S]*?)^```$/gm)].map(([, code]) => code!);
const example = examples.find((code) => code.includes('ftest/arbitraries'))!;

describe('docs/guides/fast-check.md: the example', () => {
  const names = { fc, check, expect, test, ...arbitraries };
  const { code } = transformSync(example.replaceAll(/^import .*$/gm, ''), { loader: 'ts' });
  new Function(...Object.keys(names), code)(...Object.values(names));

  test('imports only existing exports', () => {
    const imported = /import \{ ([^}]*) \} from 'ftest\/arbitraries'/.exec(example)![1]!.split(', ');
    expect(Object.keys(arbitraries)).toEqual(expect.arrayContaining(imported));
  });
});

test('docs/guides/fast-check.md has all arbitraries', () => {
  const documented = [...page.matchAll(/^\| `(\w+)\(/gm)].map(([, name]) => name!);
  const functions = Object.entries(arbitraries).filter(([, value]) => typeof value === 'function');
  const exported = functions.map(([name]) => name).filter((name) => name !== 'textOf');
  expect(documented.sort()).toEqual(exported.sort());
});

test('docs/guides/fast-check.md names only existing levels', () => {
  const rows = [...page.matchAll(/^\| `([a-z-]+)`(?: and `([a-z-]+)`)? +\| [^`]/gm)].flatMap(([, ...names]) => names);
  const named = rows.filter((name) => name !== undefined);
  expect(named).toHaveLength(6);
  for (const name of named) expect(arbitraries.isolationLevels).toContain(name);
});
