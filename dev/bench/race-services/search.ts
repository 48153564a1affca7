/** Writes services as a user's project, and runs a complete `ftest races` in it. */

import { mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import type { RaceResults } from '../../../races/model/verdict.ts';
import { root } from '../measured.ts';
import { requestOf, serviceOf } from './application.ts';
import { type AnyDesign, isWorkflow } from './designs.ts';
import { patterns } from './patterns.ts';
import { partnerHost, schemaOfWorkflow } from './workflow.ts';

export interface SearchOptions {
  /** The folder for the project, which also gets the results as results.json. */
  readonly folder: string;
  /** A built checkout of ftest. */
  readonly build?: string | undefined;
  readonly seed?: number;
  readonly workers?: number;
}

/** No search comes near this limit. */
const limitSeconds = 3600;

/** The designs must be one batch. */
export async function searchServices(designs: readonly AnyDesign[], options: SearchOptions): Promise<RaceResults> {
  const { folder, build = root, seed = 1, workers = 1 } = options;
  await writeProject(designs, folder, build);
  const program = join(build, 'dist/cli/main.cjs');
  const inProject = execa({ cwd: folder, reject: false });
  const {
    exitCode = 255,
    stdout,
    stderr,
  } = await inProject`${process.execPath} ${program} races services --json --seed ${seed} --workers ${workers} --for ${limitSeconds}`;
  if (exitCode > 2) throw new Error(`ftest races exited with ${exitCode} in ${folder}:\n${stderr}${stdout}`);
  await writeFile(join(folder, 'results.json'), stdout);
  return JSON.parse(stdout);
}

async function writeProject(designs: readonly AnyDesign[], folder: string, build: string): Promise<void> {
  const modules = join(folder, 'node_modules');
  await rm(modules, { recursive: true, force: true });
  await mkdir(modules, { recursive: true });
  await symlink(build, join(modules, 'ftest'));
  for (const name of ['pg', 'mysql2', 'ioredis']) await symlink(join(root, 'node_modules', name), join(modules, name));

  const inRepository = execa({ cwd: root, preferLocal: true });
  const entry = designs.some(isWorkflow) ? 'workflow-server.ts' : 'server.ts';
  const bundled =
    await inRepository`esbuild dev/bench/race-services/${entry} --bundle --platform=node --format=esm --packages=external`;
  const statements = designs.flatMap(setUpOf);
  const files = {
    'package.json': '{ "private": true }\n',
    'server.mjs': bundled.stdout,
    'designs.json': JSON.stringify(designs, null, 2),
    'ftest.config.mjs': configOf(designs),
    ...(designs[0]!.database !== 'redis' && { 'schema.sql': `${statements.join(';\n')};\n` }),
  };
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content);
}

function setUpOf(design: AnyDesign): readonly string[] {
  if (isWorkflow(design)) return schemaOfWorkflow(design);
  const { schema, reset } = serviceOf(design);
  return [...schema, ...reset];
}

function requestsOf(design: AnyDesign): readonly { method: string; path: string }[] {
  if (isWorkflow(design)) return [{ method: 'POST', path: `/${design.name}/${design.path}` }];
  return patterns[design.pattern].test.map((name) => requestOf(design, name));
}

function configOf(designs: readonly AnyDesign[]): string {
  const kind = designs[0]!.database;
  const requests = designs.flatMap(requestsOf);
  const hasCalls = designs.some((design) => isWorkflow(design) && design.effect === 'call');
  return `import { defineConfig, defineScenario, defineTarget } from 'ftest';

const services = defineTarget({
  name: 'services',
  roles: { app: { nodes: 1 } },
  databases: { db: ${JSON.stringify(kind === 'redis' ? { kind } : { kind, schema: 'schema.sql' })} },
  clientPorts: [3000],
  standIns: {${hasCalls ? ` '${partnerHost}': () => Response.json({}) ` : ''}},
  plan: ({ ports, urls }) => ({
    command: ['node', 'server.mjs'],
    environment: { PORT: String(ports[3000]), DATABASE_URL: urls.db },
  }),
});

const test = defineScenario('test', async ({ url }) => {
  for (const { method, path } of ${JSON.stringify(requests)}) {
    const reply = await fetch(url('app', path), { method });
    const text = await reply.text();
    if (reply.status === 500) throw new Error(path + ': ' + text);
  }
});

export default defineConfig({ targets: [services], workloads: [test] });
`;
}
