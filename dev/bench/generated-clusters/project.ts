/** Writes a design as a user's project: the server, its settings, and the cluster file. */

import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { root } from '../measured.ts';
import type { Design } from './design.ts';
import { requests, splitHttpRequest } from './requests.ts';
import type { Command } from './server/state-machine.ts';

const clientPorts = { 'http-text': 8080, 'http-json': 8080, resp: 6379, line: 4000 } as const;

let bundling: Promise<{ readonly stdout: string }> | undefined;

/** Replaces the folder. */
export async function writeProject(design: Design, folder: string): Promise<void> {
  const inRepository = execa({ cwd: root, preferLocal: true });
  bundling ??= inRepository`esbuild dev/bench/generated-clusters/server/main.ts --bundle --platform=node --format=cjs`;
  const files = {
    'package.json': '{ "private": true }\n',
    'server.cjs': (await bundling).stdout,
    'design.json': JSON.stringify(design, null, 2),
    'ftest.cluster.yaml': clusterFileOf(design),
  };
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content);
}

/** Returns the shortest file that the manual allows. It says nothing about replies or the time to form. */
export function clusterFileOf(design: Design): string {
  const { protocol, nodes, hasLocalReads, survives } = design;
  const port = clientPorts[protocol];
  const peers = nodes > 1 ? ' --peers [all {id}={ip}:7000]' : '';
  const lines = [
    `start: node server.cjs --id {id} --port ${port} --dir {data}${peers}`,
    ...(nodes === 3 ? [] : [`nodes: ${nodes}`]),
    `client: ${protocol.replace(/-.*/, '')} ${port}`,
    ...opsOf(design).map((op) => `${op}: ${requestLineOf(design, op)}`),
    ...(hasLocalReads ? ['promise: durable'] : []),
    ...(survives === 'power-failures' ? [] : [`survives: ${survives}`]),
  ];
  return `${lines.join('\n')}\n`;
}

function opsOf({ data, hasDelete, hasCas }: Design): readonly Command['op'][] {
  if (data === 'queue') return ['enqueue', 'dequeue'];
  return ['write', 'read', ...(hasDelete ? (['delete'] as const) : []), ...(hasCas ? (['cas'] as const) : [])];
}

function requestLineOf({ protocol, usesCurl, followers }: Design, op: Command['op']): string {
  if (!usesCurl) return requests[protocol][op];
  const { method, path, body } = splitHttpRequest(requests[protocol][op]);
  const words = [
    followers === 'redirect' ? 'curl -sL' : 'curl -s',
    method !== 'GET' && `-X ${method}`,
    `'http://localhost:${clientPorts[protocol]}${path}'`,
    body && `-d '${body}'`,
  ];
  return words.filter(Boolean).join(' ');
}
