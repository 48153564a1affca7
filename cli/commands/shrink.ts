/** `ftest shrink`: makes a stored run with a violation as small as it gets. */
import { availableParallelism } from 'node:os';
import { violationOf } from '../../exploring/violation.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import type { Results } from '../../harness/results.ts';
import { registryOf } from '../../library/config/config.ts';
import { describeFinding, makeSmaller, startWorkers, storeFinding } from '../../library/explore/smaller-run.ts';
import { checkStore } from '../../library/runs/writable.ts';
import { readRun } from '../../reports/recorded-run.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import type { ShrinkOptions } from '../program.ts';
import { onInterrupt } from '../terminal/interrupt.ts';
import { printJson } from '../terminal/output.ts';

/** What `--json` prints. */
interface ShrinkResults {
  /** Of the smaller run, which is stored; null where it ends in an error. */
  readonly shrunk: Results | null;
  readonly schedule: string;
}

export async function shrinkCommand(path: string, options: ShrinkOptions): Promise<ExitCode> {
  const { spec: recorded, results } = readRun(path);
  const spec = options.config === undefined ? recorded : { ...recorded, config: options.config };
  if (spec.runtime !== 'sim') {
    throw new BadInput(
      `${path} ran in the ${spec.runtime} runtime: only runs of the simulator can be done again, smaller`,
    );
  }
  const violation = results === undefined ? undefined : violationOf(results, true);
  if (violation === undefined) {
    throw new BadInput(`${path} has no violation that could be kept: its verdict is ${results?.valid ?? 'missing'}`);
  }
  const registry = await registryOf(spec);
  checkStore(options.store);
  const interrupt = onInterrupt(() => process.stderr.write('stopping: stores the smallest run so far\n'));
  const workers = startWorkers(availableParallelism());
  try {
    const small = await makeSmaller({ spec, violation }, workers, registry, options.for, interrupt.signal);
    const stored = await storeFinding(small, registry, options);
    const { outcome, schedule } = stored;
    if (stored.violation?.checker !== violation.checker) {
      const why = stored.violation?.reason ?? 'the code of the target, or of ftest, may have changed since';
      throw new BadInput(`${path} does not show its violation when it is done again: ${why}`);
    }
    if (options.json) printJson({ shrunk: outcome?.results ?? null, schedule } satisfies ShrinkResults);
    else process.stdout.write(describeFinding(small, stored));
    return exitCodes.invalid;
  } finally {
    interrupt.release();
    await workers.close();
  }
}
