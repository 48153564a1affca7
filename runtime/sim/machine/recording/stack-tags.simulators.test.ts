import { execFileSync } from 'node:child_process';
import { basename, join } from 'node:path';
import { transformSync } from 'esbuild';
import { expect, test } from 'vitest';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { StackTagReader, stackTagSwitch, withStackTags } from './stack-tags.ts';

const source = "interface Seat {\n  id: number;\n}\nnew (require('./pg/lib/client.js'))().query('SELECT 1');\n";

test.each([
  ['inline', ['app.ts:4', 'main.cjs:2']],
  [false, ['main.cjs:2']],
])('code that is compiled in memory with the source map %s has the lines %j', (sourcemap, lines) => {
  const [script] = Object.values(withStackTags({}).files);
  const { code } = transformSync(source, { loader: 'ts', sourcefile: 'app.ts', sourcemap });
  const folder = folderWith({
    'tags.cjs': script.replace(stackTagSwitch, '.'),
    'pg/lib/client.js': 'module.exports = class { query(text) { console.log(text); } };',
    'app.ts': source,
    'main.cjs': `const [file, code] = [__dirname + '/app.ts', ${JSON.stringify(code)}];
      Object.assign(new module.constructor(file), { filename: file })._compile(code, file);`,
  });
  const statement = execFileSync(process.execPath, ['--require', join(folder, 'tags.cjs'), join(folder, 'main.cjs')]);
  expect(new StackTagReader().framesOf(String(statement).trim()).map(({ location }) => basename(location))).toEqual(
    lines,
  );
});
