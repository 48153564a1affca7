/**
 * Compiles the documented code with `tsc --strict` and without skipLibCheck, in a project that contains the packed
 * ftest. It reads dist/, which `npm test` builds.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { contentOf, fileNames } from '../cli/commands/init/init-files.ts';
import { pages } from './docs/pages.ts';
import { applyBlock, codeBlocks } from './testing/code-blocks.ts';

const root = join(import.meta.dirname, '..');
const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const named = ['typescript', '@types/node', '@types/express', '@grpc/grpc-js', 'fast-check', 'vitest'];

const compilerOptions = {
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
  target: 'es2023',
  module: 'nodenext',
  types: ['node'],
  allowJs: true,
  noEmit: true,
};

/** A user's project. FTEST_PROJECT can name one in which npm has installed the tarball; otherwise one is created. */
const project = process.env.FTEST_PROJECT ?? mkdtempSync(join(tmpdir(), 'ftest-types-'));
if (process.env.FTEST_PROJECT === undefined) {
  afterAll(() => rmSync(project, { recursive: true }));
  write('package.json', '{ "type": "module" }');
  const [{ files }] = JSON.parse(
    execFileSync('npm', ['pack', '--dry-run', '--json', '--ignore-scripts'], { cwd: root, encoding: 'utf8' }),
  );
  for (const { path } of files) write(join('node_modules/ftest', path), readFileSync(join(root, path)));
  for (const name of [...Object.keys(dependencies), ...named]) {
    const link = join(project, 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(root, 'node_modules', name), link);
  }
}

function write(path: string, content: string | Buffer): void {
  mkdirSync(dirname(join(project, path)), { recursive: true });
  writeFileSync(join(project, path), content);
}

/** Returns tsc's diagnostics. All files are compiled together, because their imports take most of the time. */
function compiled(files: Readonly<Record<string, string>>): string {
  write('tsconfig.json', JSON.stringify({ compilerOptions, files: Object.keys(files) }));
  for (const [path, text] of Object.entries(files)) write(path, text);
  const { stdout, stderr } = spawnSync(process.execPath, [join(project, 'node_modules/typescript/bin/tsc')], {
    cwd: project,
    encoding: 'utf8',
  });
  return stdout + stderr;
}

/** Returns a page's code. Named files share a folder and have their diffs applied; other blocks stand alone. */
function blocksOf(page: string): [string, string][] {
  const files = new Map<string, string>();
  for (const block of codeBlocks(page).filter(({ language }) => ['js', 'ts', 'diff'].includes(language))) {
    if (/\.(?:sql|go)$/.test(block.file ?? '')) continue;
    const path = `${page}/${block.file ?? `${block.line}/block.ts`}`;
    // A diff of a file that the page has not shown applies to the output of ftest init.
    files.set(path, applyBlock(block, files.get(path) ?? contentOf('ftest.config.ts', { kind: 'app' }, true)));
  }
  return [...files];
}

type Files = readonly (readonly [path: string, text: string])[];

function blocksOfDocs(): Files {
  const blocks = pages().flatMap(blocksOf);
  // The reader is expected to write this file.
  const beside = blocks
    .filter(([, code]) => code.includes("'./clients.js'"))
    .map(([path]): [string, string] => [
      join(dirname(path), 'clients.ts'),
      `import type { ClientSetting, SystemClient } from 'ftest';
       export declare const openRegister: (setting: ClientSetting) => SystemClient;`,
    ]);
  return [...blocks, ...beside];
}

const examples = (): Files =>
  readdirSync(join(root, 'examples'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts'))
    .map((name) => [`examples/${name}`, readFileSync(join(root, 'examples', name), 'utf8')]);

function initFiles(): Files {
  const systems = [
    { kind: 'service', command: "./a --name='b'", port: 80 },
    { kind: 'state-machine' },
    { kind: 'app' },
  ] as const;
  const code = fileNames.filter((name) => name.endsWith('.ts'));
  return systems.flatMap((system) =>
    code.map((name) => [`init/${system.kind}/${name}`, contentOf(name, system, true)] as const),
  );
}

const withoutValue = `
  import type { Outcome, SystemClient } from 'ftest';
  export const client: SystemClient = {
    async invoke({ f }): Promise<Outcome> {
      // @ts-expect-error
      if (f === 'cas') return { type: 'done' };
      return f === 'write' ? { type: 'ok' } : { type: 'fail', error: 'not found' };
    },
    close() {},
  };`;

/** Uses of the types that compiled with earlier releases, beside the newer uses that must not break them. */
const released = `
  import type { ServerDefinition, ExternalCluster, NodeSystem, Placement, TargetDefinition } from 'ftest';
  import type { Body, Nemesis, ProgressEvent, Workload } from 'ftest';
  import { defineStateMachine, defineTarget, extendTarget, thirdPartyTargets } from 'ftest';
  import { beginningFaults } from 'ftest/arbitraries';
  declare const definition: TargetDefinition;
  export const count = (target: NodeSystem | ServerDefinition | ExternalCluster) => target.promises.length;
  export const points = (target: NodeSystem) => Object.keys(target.marks);
  export const machine: NodeSystem<null, object> = defineStateMachine({
    name: 'a', services: [], defaultWorkload: 'echo', create: () => null, step: () => [],
  });
  const server: ServerDefinition = defineTarget({ ...definition, plan: ({ urls }) => ({ environment: urls }) });
  extendTarget(server, { name: 'b', flags: ({ urls }) => Object.values(urls) });
  const placement: Placement = { id: 'n1', address: '', ports: {}, folder: '', members: [], options: {} };
  export const plans = [definition.plan(placement), server.plan(placement), thirdPartyTargets.etcd.plan(placement)];
  export const signs = ({ moments = [] }: Parameters<Nemesis['create']>[0]) => moments.map(({ sign }) => sign);
  export const traits = (event: ProgressEvent) => event.type === 'search' && event.snapshot.traits;
  export const request: NonNullable<Workload['ownService']>['request'] = (): Body => ({ type: 'read' });
  export const first: string = beginningFaults[0];`;

test('the docs, the examples, the output of ftest init, and released uses of the types all compile', () => {
  const parts = [blocksOfDocs(), examples(), initFiles()];
  for (const [i, atLeast] of [6, 6, 4].entries()) expect(parts[i]!.length).toBeGreaterThanOrEqual(atLeast);
  expect(compiled(Object.fromEntries([...parts.flat(), ['client.ts', withoutValue], ['released.ts', released]]))).toBe(
    '',
  );
});
