/** Writes a design as a user's project: the store, its engine, its settings, and the cluster file. */

import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { root } from '../measured.ts';
import type { Design } from './design.ts';
import { programOf, sourceFolder } from './program.ts';

const languages = {
  python: { start: '/usr/bin/python3 -S store.py', extension: 'py' },
  node: { start: 'node store.cjs', extension: 'cjs' },
  go: { start: './kv', extension: 'go' },
} as const;

const requests = {
  line: 'write: SET {key} {value}\nread: GET {key}',
  http: 'write: PUT /kv/{key} {value}\nread: GET /kv/{key}',
} as const;

let bundling: Promise<{ readonly stdout: string }> | undefined;

async function engineOf(language: Design['language']): Promise<string> {
  const engine = join(sourceFolder, 'engines/engine');
  if (language !== 'node') return readFile(`${engine}.${languages[language].extension}`, 'utf8');
  bundling ??= execa({ cwd: root, preferLocal: true })`esbuild ${engine}.ts --bundle --platform=node --format=cjs`;
  return (await bundling).stdout;
}

const clusterFileOf = ({ language, settings: { protocol, port } }: Design): string =>
  `nodes: 1\nstart: ${languages[language].start} {data}\nclient: ${protocol} ${port}\n${requests[protocol]}\n`;

/** Replaces the project's folder in `parent`, and returns its path. */
export async function writeProject(design: Design, parent: string): Promise<string> {
  const folder = join(parent, `${design.id}-${design.isTwin ? 'twin' : 'bug'}`);
  const { extension } = languages[design.language];
  const files = {
    [`store.${extension}`]: programOf(design),
    [`engine.${extension}`]: await engineOf(design.language),
    ...(design.language === 'node' && { 'package.json': '{ "private": true }\n' }),
    'settings.json': `${JSON.stringify(design.settings, null, 2)}\n`,
    'ftest.cluster.yaml': clusterFileOf(design),
  };
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content);
  if (design.language === 'go')
    await execa({ cwd: folder, env: { CGO_ENABLED: '0' } })`go build -o kv store.go engine.go`;
  return folder;
}
