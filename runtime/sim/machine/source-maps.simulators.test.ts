import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { sourceMapOf } from './source-maps.ts';

test.each(['linked', 'inline', false])('maps a line of a build whose source map is %s', (sourcemap) => {
  const folder = mkdtempSync(join(tmpdir(), 'ftest-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [source, outfile] = [join(folder, 'app.ts'), join(folder, 'dist/app.js')];
  writeFileSync(source, 'type A = 1;\n\nfunction f() {\n\n  save();\n}\n');
  buildSync({ entryPoints: [source], outfile, sourcemap });
  const line = readFileSync(outfile, 'utf8').split('\n').indexOf('  save();') + 1;
  expect(sourceMapOf(outfile)(line, 3)).toEqual(sourcemap ? { file: source, line: 5 } : { file: outfile, line });
});
