import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { applyBlock, codeBlocks } from './code-blocks.ts';

/**
 * Follows the tutorial for applications in a folder. It writes and changes the files, and yields each `npx` command with the
 * exit code that it must have. The caller installs the packages.
 */
export function* tutorialCommands(folder) {
  for (const block of codeBlocks('docs/tutorial-app.md')) {
    const { file, language, text } = block;
    if (file !== undefined) {
      const path = join(folder, file);
      writeFileSync(path, applyBlock(block, existsSync(path) ? readFileSync(path, 'utf8') : ''));
    } else if (language === 'sh') {
      for (const [, command, exitCode = 0] of text.matchAll(/^(npx .*?)(?: +# exits with (\d+))?$/gm))
        yield { command, exitCode: Number(exitCode) };
    }
  }
}
