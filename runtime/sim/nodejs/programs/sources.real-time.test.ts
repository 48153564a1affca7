/** FTEST_OTHER_COMPILERS lists the folders of further `typescript` packages, separated by colons. */

import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { errorWith } from '../../../../dev/testing/error-with.ts';
import { pathsIn } from '../../../../dev/testing/outside.ts';
import { useCluster } from '../testing/cluster.ts';

const installed = fileURLToPath(new URL('../../../../node_modules/typescript', import.meta.url));
const compilers = [installed, ...pathsIn('FTEST_OTHER_COMPILERS')];

/** Parsing the default libraries would take most of each compilation. */
const lib = ['es5', 'es2015.promise'];

const tsconfig = (compilerOptions, rest = {}) => ({
  'tsconfig.json': JSON.stringify({
    compilerOptions: { target: 'es2021', module: 'commonjs', lib, ...compilerOptions },
    ...rest,
  }),
});

describe.each([...compilers, 'no compiler'])('TypeScript with %s', (compiler) => {
  const { outputOf, inCluster, folder } = useCluster();
  const hasCompiler = compiler !== 'no compiler';
  if (hasCompiler) {
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(compiler, join(folder, 'node_modules/typescript'));
  }

  test('decorators run in the order of TypeScript, and tsx emits no metadata', async () => {
    const main = `
      Reflect.metadata = () => () => console.log('metadata');
      const log = (text: string) => (target, name) => console.log(text, typeof target, name);
      @log('class') class Service {
        @log('outer') @log('inner') name!: string;
        @log('static') static count: number = 1;
      }
      console.log(Service.count);`;
    const files = { 'main.ts': main, ...tsconfig({ experimentalDecorators: true, emitDecoratorMetadata: true }) };
    expect(await outputOf('tsx main.ts', files)).toEqual([
      'inner object name',
      'outer object name',
      'static function count',
      'class function undefined',
      '1',
    ]);
  });

  test('metadata has the types that tsc derives, also from other files', async () => {
    const files = {
      ...tsconfig({ experimentalDecorators: true, emitDecoratorMetadata: true }),
      'types.ts': `export enum Role { Admin = 'admin' } export const enum Level { Low, High } export interface Shape {}`,
      'main.ts': `import { Level, Role, Shape } from './types';
        Reflect.metadata = (key, type) => () => { if (key !== 'design:paramtypes') console.log(type.name) };
        const mark = (...args) => {};
        class User { @mark role: Role; @mark level: Level; @mark shape: Shape; @mark age = 5; @mark async save(): Promise<void> {} }
        console.log(Level.High, Object.keys(require('./types')).join());`,
    };
    const output = outputOf('ts-node main.ts', files);
    if (!hasCompiler) await expect(output).rejects.toEqual(errorWith('unsupported', 'emitDecoratorMetadata'));
    else expect(await output).toEqual(['String', 'Number', 'Object', 'Object', 'Promise', 'Function', '1 Role']);
  });

  test.runIf(hasCompiler)('methods with many decorators keep their lines', async () => {
    const method = (name) => `@mark('${name}') ${name}(@mark('a') a: number, @mark('b') b: string) { return line() }`;
    const main = `const mark = (text) => (...args) => {}; const line = () => /main.ts:(\\d+)/.exec(new Error().stack.split('\\n')[2])[1];
      class Routes {
        ${['x', 'y', 'z'].map(method).join('\n')}
      }
      console.log(['x', 'y', 'z'].map((name) => new Routes()[name]()).join());`;
    const files = { 'main.ts': main, ...tsconfig({ experimentalDecorators: true, emitDecoratorMetadata: true }) };
    expect(await outputOf('ts-node main.ts', files)).toEqual(['3,4,5']);
  });

  test('standard decorators', async () => {
    const main = `const log = (_, { kind, name }) => console.log(kind, name); class A { @log run() {} }`;
    const output = outputOf('tsx main.ts', { 'main.ts': main });
    if (!hasCompiler) await expect(output).rejects.toEqual(errorWith('unsupported', 'standard decorators'));
    else expect(await output).toEqual(['method run']);
  });

  test('a field can use a parameter property, and calls an inherited setter', async () => {
    const main = `
      class Base { set name(value) { console.log(value) } }
      class Named extends Base { name = 'set' }
      class Service extends Named {
        port = this.config.port;
        next = this.port + 1;
        constructor(private config: { port: number }) { super(); console.log(this.next) }
      }
      new Service({ port: 80 });`;
    expect(await outputOf('ts-node main.ts', { 'main.ts': main })).toEqual(['set', '81']);
  });

  test.for([
    ['ES2021', 'base'],
    ['ES2022', 'undefined'],
  ])('a field without a value follows the target %s', async ([target, expected]) => {
    const files = {
      'base.json': `{ "compilerOptions": { /* A comment. */ "target": "${target}", } }`,
      'other.json': '{ "extends": "./base", "include": ["**/*"] } // A comment.',
      'main.ts': `class A { name = 'base' } class B extends A { name: string } console.log(new B().name)`,
    };
    expect(await outputOf('ts-node -T --project other.json main.ts', files)).toEqual([expected]);
  });

  // TypeScript 6 and 7 always use esModuleInterop.
  test.runIf(compiler !== installed)('without esModuleInterop, a namespace import can be called', async () => {
    const files = {
      ...tsconfig({ esModuleInterop: false }),
      'f.js': `module.exports = () => 'called'`,
      'main.ts': `import * as f from './f'; console.log(f())`,
    };
    expect(await outputOf('node -r ts-node/register main.ts', files)).toEqual(['called']);
  });

  test.for(['tsx', 'ts-node'])('%s uses aliases and the CommonJS builds of packages', async (runner) => {
    const files = {
      ...tsconfig({ paths: { '@app/*': ['./src/*'] } }),
      'src/name.ts': `export const name: string = 'aliased'`,
      'node_modules/dual/package.json': '{ "exports": { "import": "./index.mjs", "require": "./index.cjs" } }',
      'node_modules/dual/index.mjs': `export const kind = 'module'`,
      'node_modules/dual/index.cjs': `exports.kind = 'common'`,
      'main.ts': `import { name } from '@app/name'; import { kind } from 'dual'; import os = require('os');
        import('./src/name').then((late) => console.log(name, kind, late.name, os.hostname()))`,
    };
    expect(await outputOf(`${runner} main.ts`, files)).toEqual(['aliased common aliased n1']);
  });

  test.for(['commonjs', 'module'])('stack traces have the lines of the source in a %s package', async (type) => {
    const main = `import os from 'node:os';
      interface Unused {
        name: string;
      }
      export function line(): string {
        return /main.ts:(\\d+)/.exec(new Error().stack.split('\\n')[2])[1];
      }
      class A {
        constructor(private text = \`a
          b\`) {
          console.log(line(), os.hostname(), text.split('\\n').length);
        }
        run() {
          console.log(0,
            line());
        }
        late = 1;
      }
      new A().run();
      console.log(line());`;
    const files = { ...tsconfig({ module: 'nodenext' }), 'package.json': `{ "type": "${type}" }`, 'main.ts': main };
    const lines = await outputOf('ts-node main.ts', files);
    expect(lines).toEqual([hasCompiler ? '11 n1 2' : expect.any(String), '0 15', '20']);
  });

  test('a syntax error names its line', async () => {
    const [first] = await outputOf('tsx main.ts', { 'main.ts': '\nconst = 1' });
    expect(first).toMatch(/SyntaxError.*main.ts:2/s);
  });

  test('a changed constant reaches the files that inline it', async () => {
    const project = join(folder, 'inlined');
    mkdirSync(project);
    writeFileSync(join(project, 'tsconfig.json'), tsconfig({})['tsconfig.json']);
    writeFileSync(join(project, 'user.ts'), `import { E } from './constants'; console.log(E.A)`);
    for (const value of ['1', '22']) {
      writeFileSync(join(project, 'constants.ts'), `export const enum E { A = ${value} }`);
      const { n1 } = await inCluster(({ n1 }) =>
        n1.run(`() => { require('ts-node/register'); require('./inlined/user.ts') }`),
      );
      expect(n1.lines).toEqual([value]);
    }
  });
});

describe('rewriting', () => {
  const { outputOf } = useCluster();
  const texts = [
    'import.meta',
    'import("fs")',
    'eval("import(x)")',
    'Function("return import(x)")',
    'await jitiImport("fs")',
  ];

  test.for(['main.cjs', 'main.mjs', 'main.ts'])('leaves the text of %s alone', async (name) => {
    const checks = texts.map(
      (text) =>
        `console.log(' ${text}', \`\n${text}\`, / ${text}/.source, String(() => { /* ${text} */ }).includes('$mport'));`,
    );
    const main = `${checks.join('\n')}
      const methods = { import(a = String(1)) { return a } };
      console.log(methods.import(), \`\${typeof import /* code */ ('node:os').then}\`);`;
    const lines = await outputOf('node start.cjs', { 'start.cjs': `require('./${name}')`, [name]: main });
    expect(lines).toEqual([...texts.map((text) => ` ${text} \n${text}  ${text} false`), '1 function']);
  });

  test('import.meta is an object without env', async () => {
    const main = 'const { url } = import.meta; console.log(url === import . meta.url, import.meta.env)';
    expect(await outputOf('node main.mjs', { 'main.mjs': main })).toEqual(['true undefined']);
  });
});
