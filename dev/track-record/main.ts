/**
 * `npm run track-record -- NAME [--only affected|fixed] [--attempts N] [--releases DIR]`: repeats an entry of the track
 * record. It installs the releases, runs the command on the affected one until it reports a violation, and then runs it
 * once on the fixed one. Without a name, it lists the entries.
 *
 * Exits with 0 if the affected release is invalid and the fixed one is valid, and with 1 otherwise. With `--sim`, it
 * instead finds, shrinks, and replays the bug in the simulator.
 */

import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { execaSync } from 'execa';
import { exitCodes } from '../../cli/exit.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { root } from '../bench/measured.ts';
import { entries, isScript } from './entries.ts';
import { install } from './releases.ts';

function node(args: readonly string[], from: { readonly cwd: string; readonly inputFile?: string }) {
  const options = { ...from, stdout: 'inherit', stderr: 'inherit', reject: false } as const;
  const { exitCode, durationMs } = execaSync(process.execPath, args, options);
  return { code: exitCode ?? exitCodes.harnessFailed, durationMs };
}

function ftest(...words: readonly string[]): { readonly code: number; readonly durationMs: number } {
  console.error(`\nftest ${words.join(' ')}`);
  return node(['dist/cli/main.js', ...words], { cwd: root });
}

/** Finds the bug in the simulator, and shrinks it. Returns whether the shrunk run replays exactly. */
function simulate(command: string, programDir: string, shrinkFor: string): boolean {
  const isSearch = command.startsWith('explore ');
  const limit = isSearch ? ['--shrink-for', shrinkFor] : [];
  return (
    ftest(...command.split(' '), ...limit, '--program-dir', programDir).code === exitCodes.invalid &&
    (isSearch || ftest('shrink', 'store/latest', '--for', shrinkFor).code === exitCodes.invalid) &&
    ftest('replay', 'store/latest').code === exitCodes.valid
  );
}

/** Runs a command, and returns its exit code and a line that states the outcome. */
function attempt(command: string, programDir: string): { readonly code: number; readonly line: string } {
  const { code, durationMs } = isScript(command)
    ? node(['--input-type=module'], { cwd: programDir, inputFile: resolve(root, command) })
    : ftest(...command.split(' '), '--program-dir', programDir);
  const outcome = ['valid', 'invalid', 'unknown'][code] ?? `failed with exit code ${code}`;
  return { code, line: `${programDir}: ${outcome} after ${Math.round(durationMs / 1000)} s` };
}

function main(): number {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      only: { type: 'string' },
      sim: { type: 'boolean' },
      'shrink-for': { type: 'string', default: '60' },
      attempts: { type: 'string', default: '3' },
      // Some servers run as another user, who cannot read a home folder.
      releases: { type: 'string', default: process.env.FTEST_RELEASES ?? '/opt/ftest-releases' },
    },
  });
  const [name] = positionals;
  if (name === undefined) {
    for (const { name, title } of entries) console.log(`${name.padEnd(20)}${title}`);
    return exitCodes.valid;
  }
  const names = entries.map((each) => each.name);
  const entry = entries.find((each) => each.name === name);
  if (entry === undefined) throw new Error(unknownName('entry', name, names));
  const { only, releases } = values;
  const attempts = Number(values.attempts);
  if (![undefined, 'affected', 'fixed'].includes(only))
    throw new Error(`--only expects affected or fixed, got ${only}`);
  if (!(attempts >= 1)) throw new Error(`--attempts expects a number from 1, got ${values.attempts}`);
  const { command, affected, fixed, simulated } = entry;
  if (values.sim) {
    if (simulated === undefined) throw new Error(`the entry ${name} has no command for the simulator`);
    const isRepeated = simulate(simulated.command, install(affected, resolve(releases)), values['shrink-for']);
    return isRepeated ? exitCodes.valid : exitCodes.invalid;
  }
  if (only === 'fixed' && fixed === undefined) throw new Error(`the entry ${name} has no fixed release`);
  const lines: string[] = [];
  let isAsRecorded = true;
  if (only !== 'fixed') {
    const folder = install(affected, resolve(releases));
    isAsRecorded = false;
    for (let i = 0; i < attempts && !isAsRecorded; i++) {
      // A seed can determine the outcome, so later attempts use new ones.
      const { code, line } = attempt(i === 0 ? command : command.replace(/ --seed \d+/, ''), folder);
      if (code > exitCodes.unknown) return code;
      lines.push(line);
      isAsRecorded = code === exitCodes.invalid;
    }
  }
  if (only !== 'affected' && fixed !== undefined) {
    const { code, line } = attempt(command, install(fixed, resolve(releases)));
    lines.push(line);
    isAsRecorded &&= code === exitCodes.valid;
  }
  console.log(`\n${lines.join('\n')}`);
  return isAsRecorded ? exitCodes.valid : exitCodes.invalid;
}

try {
  process.exitCode = main();
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = exitCodes.badInput;
}
