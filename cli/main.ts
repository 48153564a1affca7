#!/usr/bin/env node
/** Entry point of the `ftest` program. */
import { commandNames } from '../engine/command-names.ts';
import { cacheModules, loadScript } from '../harness/support/cached-script.ts';
import type { ExitCode } from './exit.ts';
import { flushOutput, tolerateClosedPipes } from './terminal/output.ts';

/** `exitCodes.harnessFailed`. This file imports as little as possible, because an import that fails exits with 1. */
const harnessFailedCode = 255;
let hasResult = false;

/** Exits after stdout and stderr have been flushed. */
function exit(code: ExitCode): void {
  hasResult = true;
  process.exitCode = code;
  flushOutput(() => process.exit(code));
}

/** Exit codes up to 2 are verdicts, so a Node crash or a `process.exit()` in the user's config must not produce one. */
function failOnEarlyExit(code: number): void {
  if (hasResult || Number(process.exitCode ?? code) > 2) return;
  process.exitCode = harnessFailedCode;
  process.stderr.write(`ftest: the process ended before there was a verdict (Node ${process.versions.node})\n`);
}

type Program = typeof import('./execute.ts');

const isTarget = (word = '-'): boolean => !word.startsWith('-') && !commandNames.includes(word);

async function load([command, ...args]: readonly string[]): Promise<Program> {
  const { fileURLToPath } = process.getBuiltinModule('node:url');
  const folder = fileURLToPath(new URL('../compiled', import.meta.url));
  const name = command === 'check' ? 'check' : command === 'test' || isTarget(command) ? 'run' : undefined;
  // The scripts are minified, so their stack traces are of no use.
  if (name !== undefined && process.env.FTEST_DEBUG !== '1') {
    // Each format and each runtime has its own code, and a cache holds only the code that has run.
    const format = /\.(jsonl?|edn|csv|txt|log)(?: |$)/.exec(args.join(' '))?.[1] ?? 'other';
    const runtime = args.some((word) => word.startsWith('--runtime')) ? 'chosen-runtime' : 'default-runtime';
    const cacheLocation = { folder, name: `${name}-${name === 'check' ? format : runtime}` };
    const script = loadScript<Program>(fileURLToPath(new URL(`${name}.cjs`, import.meta.url)), cacheLocation, {
      './commands/check/check.js': () => import('./commands/check/check.ts'),
      './commands/run.js': () => import('./commands/run.ts'),
      '../reports/terminal/live.js': () => import('../reports/terminal/live.tsx'),
    });
    process.on('exit', script.save);
    return script.exports;
  }
  // The other commands are ES modules.
  cacheModules(fileURLToPath(import.meta.url), folder);
  return import('./execute.ts');
}

async function run({ reportFailure, execute }: Program): Promise<void> {
  process.on('uncaughtException', (error) => process.exit(reportFailure(error)));
  process.on('unhandledRejection', (error) => process.exit(reportFailure(error)));
  exit(await execute(process.argv.slice(2)));
}

async function reportLoadFailure(error: Error): Promise<void> {
  const { readFileSync, writeSync } = await import('node:fs');
  const { engines } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
  const supported = `It needs Node ${engines.node}, and this is ${process.versions.node}`;
  writeSync(2, `ftest: could not be loaded: ${error.message}. ${supported}.\n`);
  process.exit(harnessFailedCode);
}

process.on('exit', failOnEarlyExit);
tolerateClosedPipes();
void load(process.argv.slice(2)).then(run, reportLoadFailure);
