/** Writes the type declarations of the package's entry points. `npm run types` checks the source. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

export async function declareTypes(root) {
  const all = mkdtempSync(join(tmpdir(), 'ftest-types-'));
  try {
    const args = [join(root, 'node_modules/typescript/bin/tsc'), '-p', 'tsconfig.build.json', '--outDir', all];
    const [status] = await once(spawn(process.execPath, args, { cwd: root, stdio: 'inherit' }), 'exit');
    if (status !== 0) throw new Error('the type declarations could not be written');
    // The compiler declares every file that the code imports, but the public types need far fewer.
    const { files } = JSON.parse(readFileSync(join(root, 'tsconfig.build.json'), 'utf8'));
    const declarationOf = (file) => file.replace(/\.[jt]sx?$/, '.d.ts');
    const needed = new Set(files.map(declarationOf));
    for (const file of needed) {
      cpSync(join(all, file), join(root, 'dist', file));
      for (const [, path] of readFileSync(join(all, file), 'utf8').matchAll(/['"](\.\.?\/[^'"]+\.[jt]sx?)['"]/g)) {
        const imported = join(dirname(file), declarationOf(path));
        if (existsSync(join(all, imported))) needed.add(imported);
      }
    }
  } finally {
    rmSync(all, { recursive: true, force: true });
  }
}
