import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { checkPeerVersion } from './peer-packages.ts';

const project = mkdtempSync(join(tmpdir(), 'ftest-peers-'));
afterAll(() => rmSync(project, { recursive: true }));

function checkWith(name: keyof typeof manifest.peerDependencies, version: string): void {
  const folder = join(project, 'node_modules', name);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ version, exports: {} }));
  checkPeerVersion(name, join(project, 'node_modules/ftest/dist/index.js'));
}

test('refuses a pg that ignores the isolation level', () => {
  expect(() => checkWith('pg', '8.2.2')).toThrow(
    'pg 8.2.2 is installed, but ftest needs 8.3.0 or later: npm install pg@latest',
  );
  expect(() => checkWith('pg', '8.10.0')).not.toThrow();
});

test.for(Object.entries(manifest.peerDependencies))(
  'accepts the lowest version of %s and no older one',
  ([name, range]) => {
    const peer = name as keyof typeof manifest.peerDependencies;
    expect(() => checkWith(peer, range.replace(/^\D+/, ''))).not.toThrow();
    expect(() => checkWith(peer, '0.0.1')).toThrow(`${name} 0.0.1 is installed`);
  },
);
