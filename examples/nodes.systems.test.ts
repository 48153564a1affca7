/** Runs the commands in each example node's header comment, if its language is installed. */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'vitest';
import { expectExit, foundViolation, withEnoughTime } from '../cli/testing/enough-time.ts';
import { temporaryFolder } from '../cli/testing/ftest.ts';
import { ftestHere } from '../cli/testing/here.ts';
import { sampled } from '../dev/testing/cases.ts';
import { quickGoEnvironment } from '../dev/testing/go-builds.ts';

const folder = temporaryFolder();
cpSync(fileURLToPath(new URL('nodes', import.meta.url)), folder, { recursive: true });

const isHere = (program: string): boolean => {
  try {
    execFileSync('which', [program], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
};

/** Returns the indented commands of the file's header comment. */
const linesOf = (file: string): readonly (readonly string[])[] =>
  [
    ...readFileSync(join(folder, file), 'utf8').matchAll(
      /^(?:\/\/!? ?| \*)?(?: {4}|\t|\s{5})((?:npx ftest|go|rustc) .*)$/gm,
    ),
  ].map(([, line]) => line!.trim().split(' '));

const programs = [
  ['echo.rs', 'rustc', 0],
  ['UniqueIds.java', 'java', 0],
  ['broadcast.py', 'python3', 0],
  ['counter.go', 'go', 0],
  ['log.mjs', 'node', 0],
  ['store.py', 'python3', 0],
  ['raft.py', 'python3', 1],
] as const;

test.for(sampled(programs, 1))('%s, which needs %s, exits with %i', async ([file, language, expected], { skip }) => {
  skip(!isHere(language), `${language} is not on the PATH`);
  const lines = linesOf(file);
  for (const [program, ...args] of lines.slice(0, -1))
    execFileSync(program!, args, { cwd: folder, env: quickGoEnvironment });
  const [, , ...words] = lines.at(-1)!;
  const ended = await withEnoughTime(
    [...words.slice(0, 2), '--no-report', ...words.slice(2)],
    (args) => ftestHere(args, { cwd: folder, oneCore: true }),
    expected === 1 ? foundViolation : undefined,
  );
  expectExit(ended, expected);
});
