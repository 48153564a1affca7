/** `--expect`: the run should find a violation. */
import type { Validity } from '../../checkers/checker.ts';
import type { Results } from '../../harness/results.ts';
import type { GivenOptions } from '../../library/options/table.ts';
import { type ExitCode, exitCodeOf, exitCodes } from '../exit.ts';
import { annotate } from './annotations.ts';

/** `violation` is any; `limit` is one that, as the target states, may happen under these faults. */
export type Expectation = NonNullable<GivenOptions<'test'>['expect']>;

/**
 * The exit code: that of the verdict, or, where a violation is wanted, 0 if it was found and 1 if not. In that case stderr
 * says what is missing.
 *
 * @param expected as in the results of the invalid run.
 */
export function exitCodeWanted(
  valid: Validity,
  expected: Results['expected'] | undefined,
  wanted: Expectation | undefined,
): ExitCode {
  if (wanted === undefined || valid === 'unknown') return exitCodeOf(valid);
  if (valid === true) return missed(`--expect ${wanted}: no violation was found`);
  if (wanted === 'violation' || expected === 'limit') return exitCodes.valid;
  return missed('--expect limit: a violation was found that is no stated limit of the target');
}

/** Several invalid runs count as a limit only if each of them met one. */
export function expectedOfAll(each: readonly Results['expected'][]): Results['expected'] {
  const other = each.find((expected) => expected !== 'limit');
  return other === undefined ? 'limit' : other;
}

function missed(message: string): ExitCode {
  process.stderr.write(`${message}\n`);
  annotate([{ message }]);
  return exitCodes.invalid;
}
