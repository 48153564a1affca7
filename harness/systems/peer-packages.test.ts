import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import manifest from '../../package.json' with { type: 'json' };
import { importerOf, peerImporters } from './peer-packages.ts';

const project = mkdtempSync(join(tmpdir(), 'ftest-peers-'));
afterAll(() => rmSync(project, { recursive: true }));

function checkWith(name: keyof typeof manifest.peerDependencies, version: string): void {
  const folder = join(project, 'node_modules', name);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ version, exports: {} }));
  importerOf(name, [join(project, 'node_modules/ftest/dist/index.js')]);
}

test('names the installed and the lowest version, and compares them as numbers', () => {
  expect(() => checkWith('ioredis', '5.2.4')).toThrow(
    errorWith('unavailable', '5.2.4', '5.2.5', 'npm install ioredis@latest'),
  );
  expect(() => checkWith('ioredis', '5.10.0')).not.toThrow();
});

test.for(Object.entries(manifest.peerDependencies))(
  'accepts the lowest version of %s and no older one',
  ([name, range]) => {
    const peer = name as keyof typeof manifest.peerDependencies;
    expect(() => checkWith(peer, range.replace(/^\D+/, ''))).not.toThrow();
    expect(() => checkWith(peer, '0.0.1')).toThrow(errorWith('unavailable', name, '0.0.1'));
  },
);

test("uses the working folder's package if ftest's own is missing or too old", () => {
  const [, inWorkingFolder] = peerImporters();
  expect(() => checkWith('ioredis', '4.0.0')).toThrow();
  for (const installation of [join(project, 'index.js'), '/absent/lib/node_modules/ftest/index.js'])
    expect(importerOf('ioredis', [installation, inWorkingFolder])).toBe(inWorkingFolder);
});
