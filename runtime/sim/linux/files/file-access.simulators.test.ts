import { execFileSync } from 'node:child_process';
import { chmodSync, readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { hasSupervisor } from '../testing/machines.ts';

test.runIf(hasSupervisor)("a user other than root can remove a program's read-only folders", () => {
  const cwd = folderWith({});
  chmodSync(cwd, 0o777);
  const code = `import { execSync } from 'node:child_process';
    import { removeEntry } from '${new URL('file-access.ts', import.meta.url)}';
    if (process.getuid() === 0) process.setuid(65534);
    execSync('mkdir -p a/b && touch a/b/c && chmod 0 a/b && chmod 555 a');
    removeEntry('.', 'a');`;
  const loader = fileURLToPath(new URL('../../../../dev/testing/typescript.js', import.meta.url));
  execFileSync(process.execPath, ['--import', loader, '--input-type=module', '-e', code], { cwd });
  expect(readdirSync(cwd)).toEqual([]);
});
