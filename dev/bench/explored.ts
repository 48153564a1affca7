/**
 * `npm run explored -- [TARGET …] [--bug NAME] [--as-is] [--limit SECONDS] [--shrink SECONDS]`:
 * measures the single-threaded CPU time that `ftest explore` needs to find each named bug without hints,
 * and the size of the shrunk finding. `--as-is` searches the targets with no bug enabled. `--patches [NAME …]` measures
 * the bugs in testdata/patches/ instead.
 *
 * Exits with 1 if a bug was not found, a schedule did not reproduce its violation, or `--as-is` found a violation.
 * Exits with 254 for an unknown target or patch.
 */
import { parseArgs } from 'node:util';
import { exitCodes } from '../../cli/exit.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { targets } from '../../targets/reference/index.ts';
import { type Detection, type Explored, type Limits, measureExploring } from './explored-case.ts';
import { measurePatched, type Patch, readPatches } from './patches.ts';

interface Case {
  readonly target: string;
  /** The name of a bug or a patch, or null for the correct target. */
  readonly bug: string | null;
  measure(limits: Limits): Explored | Promise<Explored>;
}

const namedCases = (target: string, withoutBug: boolean): readonly Case[] =>
  (withoutBug ? [null] : (targets.get(target)?.bugs ?? []).map(({ name }) => name)).map((bug) => ({
    target,
    bug,
    measure: (limits) => measureExploring(target, bug, limits),
  }));

const patchedCase = (patch: Patch): Case => ({
  target: patch.target,
  bug: patch.name,
  measure: (limits) => measurePatched(patch, limits),
});

const describeDetection = (detection: Detection | null): string =>
  detection === null ? 'nothing' : `${detection.checker} after ${detection.cpuS} s`;

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      'as-is': { type: 'boolean', default: false },
      patches: { type: 'boolean', default: false },
      limit: { type: 'string', default: '120' },
      shrink: { type: 'string', default: '30' },
      bug: { type: 'string' },
    },
  });
  if (values.patches && (values['as-is'] || values.bug !== undefined)) {
    console.error('--patches cannot be combined with --as-is or --bug');
    return exitCodes.badInput;
  }
  const patches = values.patches ? readPatches() : undefined;
  const knownNames = [...(patches ?? targets).keys()];
  const names = positionals.length === 0 ? knownNames : positionals;
  const unknown = names.find((name) => !knownNames.includes(name));
  if (unknown !== undefined) {
    console.error(unknownName(values.patches ? 'patch' : 'target', unknown, knownNames));
    return exitCodes.badInput;
  }
  const cases =
    patches === undefined
      ? names.flatMap((name) => namedCases(name, values['as-is'])).filter(({ bug }) => bug === (values.bug ?? bug))
      : names.map((name) => patchedCase(patches.get(name) as Patch));
  const limits = { searchS: Number(values.limit), shrinkS: Number(values.shrink) };
  let isAsExpected = true;
  for (const { target, bug, measure } of cases) {
    const { first, visible, shrunk } = await measure(limits);
    console.log(
      `${target} ${bug ?? 'without a bug'}: ${describeDetection(first)}; clients: ${describeDetection(visible)}`,
    );
    const detection = visible ?? first;
    if (detection !== null) console.log(`  ${detection.command}`);
    if ((detection === null) === (bug !== null)) isAsExpected = false;
    if (shrunk !== null) console.log(`  shrunk: ${JSON.stringify(shrunk)}`);
    if (shrunk?.isReproduced === false) isAsExpected = false;
  }
  return isAsExpected ? exitCodes.valid : exitCodes.invalid;
}

process.exitCode = await main();
