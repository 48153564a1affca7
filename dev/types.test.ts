/**
 * Users' compilers accept what the docs show: tsc --strict, without skipLibCheck, in a project that has ftest as it is
 * packed, its dependencies, and what the docs name. Reads dist/, which `npm test` builds.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { contentOf, fileNames } from '../cli/commands/init/init-files.ts';

const root = join(import.meta.dirname, '..');
const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const named = ['typescript', '@types/node', 'fast-check', 'vitest'];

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

/** A project of a user. FTEST_PROJECT names one into which npm has installed the tarball; else one is laid out here. */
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

/** What tsc has to say of these files, which it reads together: most of its time goes to what they import. */
function compiled(files: Readonly<Record<string, string>>): string {
  write('tsconfig.json', JSON.stringify({ compilerOptions, files: Object.keys(files) }));
  for (const [path, text] of Object.entries(files)) write(path, text);
  const { stdout, stderr } = spawnSync(process.execPath, [join(project, 'node_modules/typescript/bin/tsc')], {
    cwd: project,
    encoding: 'utf8',
  });
  return stdout + stderr;
}

/**
 * Each block of code has a folder of its own, named after page and line, and there the name that its first line says.
 */
function blocksOf(page: string): [string, string][] {
  const text = readFileSync(join(root, page), 'utf8');
  return [...text.matchAll(/^```(?:js|ts)\n(?:\/\/ (\S+\.\w+)\n)?([\s\S]*?)^```$/gm)].map(
    ({ 1: name, 2: code, index }) => {
      const line = text.slice(0, index).split('\n').length;
      return [`${page}/${line}/${name ?? 'block.ts'}`, code as string];
    },
  );
}

type Files = readonly (readonly [path: string, text: string])[];

function blocksOfDocs(): Files {
  const pages = readdirSync(join(root, 'docs')).filter((name) => name.endsWith('.md'));
  const blocks = ['README.md', ...pages.map((name) => `docs/${name}`)].flatMap(blocksOf);
  // What a block imports from a file beside it, the reader has written.
  const beside = blocks.flatMap(([path, code]) =>
    [...code.matchAll(/import \{ (\w+) \} from '\.\/(\S+)\.js'/g)].map(([, name, file]): [string, string] => [
      join(dirname(path), `${file}.ts`),
      `import type { ClientSetting, SystemClient } from 'ftest';
       export declare const ${name}: (setting: ClientSetting) => SystemClient;`,
    ]),
  );
  return [...blocks, ...beside];
}

const examples = (): Files =>
  readdirSync(join(root, 'examples'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts'))
    .map((name) => [`examples/${name}`, readFileSync(join(root, 'examples', name), 'utf8')]);

function initFiles(): Files {
  const systems = [{ kind: 'service', command: "./a --name='b'", port: 80 }, { kind: 'state-machine' }] as const;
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

test('the code of the docs, the examples, what ftest init writes, and an outcome without a value', () => {
  const parts = [blocksOfDocs(), examples(), initFiles()];
  for (const [i, atLeast] of [6, 6, 4].entries()) expect(parts[i]!.length).toBeGreaterThanOrEqual(atLeast);
  expect(compiled(Object.fromEntries([...parts.flat(), ['client.ts', withoutValue]]))).toBe('');
});
