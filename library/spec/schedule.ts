/** `--schedule FILE`: the options and the faults of a schedule file. */
import { readFileSync, statSync } from 'node:fs';
import type { CommandUnknownOpts as Command } from '@commander-js/extra-typings';
import type { RunOptions } from '../../cli/program.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { WrongWords } from '../../harness/schedule/fault-words.ts';
import { readTimedOp } from '../../harness/schedule/op-words.ts';
import {
  MalformedSchedule,
  type Place,
  type Placed,
  readSchedule,
  type ScheduleFile,
} from '../../harness/schedule/schedule-file.ts';
import { readScheduled } from '../../harness/schedule/scheduled-faults.ts';
import { readTimedStep } from '../../harness/schedule/step-words.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec.ts';
import { displayText } from '../../history/display.ts';

/** Larger files are no schedules that anybody wrote or that were shrunk. */
const bytesMax = 4 * 1024 * 1024;

/** Options of a run that say what it is: these a schedule may have. The others say where to put what comes of it. */
const groups = ['What to test:', 'Load:', 'Network:', 'Faults:'];

export interface GivenSchedule {
  /** Those of the command line, and those of the file that were not given there. */
  readonly options: RunOptions;
  /** What the file says, for people and for whoever has no command line. */
  readonly target: string | undefined;
  /** The spec with the faults of the file. Throws a BadInput that names the place of the first wrong word. */
  addTo(spec: TestSpec): TestSpec;
}

/** Reads the file, and gives the command its options. Throws a BadInput with file, line, and column. */
export function readGiven(path: string, command: Command): GivenSchedule {
  const file = load(path);
  const known = command.options.filter(
    ({ long, helpGroupHeading }) =>
      long === '--seed' || (long !== '--schedule' && groups.includes(helpGroupHeading ?? '')),
  );
  for (const [name, value] of file.test) {
    // A command line says itself what is run.
    if (name === 'target') continue;
    const option = known.find(({ long }) => long === `--${name}`);
    if (option === undefined) {
      const names = ['target', ...known.flatMap(({ long }) => long?.slice(2) ?? [])];
      refuse(path, value.place, unknownName('option', name, names));
    } else if (command.getOptionValueSource(option.attributeName()) !== 'cli') {
      const isFlag = !option.required && !option.optional;
      if (isFlag && value.text !== 'true')
        refuse(path, value.place, `${name} expects true, got ${JSON.stringify(value.text)}`);
      command.setOptionValueWithSource(option.attributeName(), isFlag || readValue(path, value, option), 'config');
    }
  }
  return {
    options: command.opts() as unknown as RunOptions,
    target: file.test.get('target')?.text,
    addTo: (spec) => withFaults(spec, path, file),
  };
}

function readValue(
  path: string,
  value: { readonly text: string; readonly place: Place },
  { parseArg }: Command['options'][number],
): unknown {
  try {
    return parseArg === undefined ? value.text : parseArg(value.text, undefined);
  } catch (error) {
    return refuse(path, value.place, (error as Error).message.replace(/^--/, ''));
  }
}

function withFaults(spec: TestSpec, path: string, { test, faults, ops, addedOps, steps }: ScheduleFile): TestSpec {
  check(path, faults, (text) => readScheduled(text, spec, ops !== undefined));
  check(path, [...(ops ?? []), ...(addedOps ?? [])], (text) => readTimedOp(text, spec.concurrency));
  check(path, steps ?? [], (text) => readTimedStep(text, nodeIdsOf(spec)));
  const schedule = {
    file: path,
    faults: faults.map(({ text }) => text),
    ...(ops === undefined ? {} : { ops: ops.map(({ text }) => text) }),
    ...(addedOps === undefined ? {} : { addedOps: addedOps.map(({ text }) => text) }),
    ...(steps === undefined ? {} : { steps: steps.map(({ text }) => text) }),
    options: [...test.keys()],
  };
  return { ...spec, schedule };
}

function check(path: string, items: readonly Placed[], read: (text: string) => unknown): void {
  for (const { text, placeOf } of items) {
    try {
      read(text);
    } catch (error) {
      if (!(error instanceof WrongWords)) throw error;
      refuse(path, placeOf(error.offset), error.message);
    }
  }
}

function refuse(path: string, { line, column }: Place, message: string): never {
  throw new BadInput(displayText(`${path}:${line}:${column}: ${message}`));
}

function load(path: string): ScheduleFile {
  const file = statSync(path, { throwIfNoEntry: false });
  if (!file?.isFile()) throw new BadInput(`--schedule expects a file, and ${path} is none`);
  if (file.size > bytesMax) {
    throw new BadInput(`--schedule expects a file of ${bytesMax / 1024 / 1024} MiB at most, and ${path} is larger`);
  }
  try {
    return readSchedule(readFileSync(path, 'utf8'));
  } catch (error) {
    if (error instanceof MalformedSchedule) return refuse(path, error.place, error.message);
    throw error;
  }
}
