/** Implements `--expect`, which turns a violation into the successful result. */
import type { Validity } from '../../checkers/checker.ts';
import type { GivenOptions } from '../../engine/options/table.ts';
import type { Results } from '../../harness/results/results.ts';
import { type ExitCode, exitCodeOf, exitCodes } from '../exit.ts';
import { annotate } from './annotations.ts';

/** `violation` accepts any violation. `limit` accepts only a known limitation of the target. */
export type Expectation = NonNullable<GivenOptions<'test'>['expect']>;

/**
 * Returns the exit code of the verdict. If a violation is `wanted`, returns 0 if it was found, and otherwise prints the
 * reason and returns 1. `expected` comes from the results of the invalid run.
 */
export function exitCodeWanted(
  valid: Validity,
  expected: Results['expected'] | undefined,
  expectation: Expectation | undefined,
): ExitCode {
  if (expectation === undefined || valid === 'unknown') return exitCodeOf(valid);
  if (valid === true) return reportUnmetExpectation(`--expect ${expectation}: no violation was found`);
  if (expectation === 'violation' || expected === 'limit') return exitCodes.valid;
  return reportUnmetExpectation('--expect limit: the violation is not a known limitation of the target');
}

/** Several invalid runs count as a known limitation only if each of them does. */
export function expectedOfAll(expectations: readonly Results['expected'][]): Results['expected'] {
  const other = expectations.find((expected) => expected !== 'limit');
  return other === undefined ? 'limit' : other;
}

function reportUnmetExpectation(message: string): ExitCode {
  process.stderr.write(`${message}\n`);
  annotate([{ message }]);
  return exitCodes.invalid;
}
