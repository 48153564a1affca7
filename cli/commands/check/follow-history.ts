import { explanationOf } from '../../../checkers/explained.ts';
import type { IncrementalFailure } from '../../../checkers/linearizable/incremental-registers.ts';
import { type FollowedHistory, followHistory } from '../../../engine/check/follow-history.ts';
import { type GivenOptions, optionsOf } from '../../../engine/options/table.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { displayText, plural } from '../../../history/display.ts';
import { formatValue } from '../../../history/value.ts';
import { verdictWord } from '../../../reports/explain/verdict.ts';
import { type ExitCode, exitCodeOf } from '../../exit.ts';
import { onInterrupt } from '../../terminal/interrupt.ts';
import { printJson } from '../../terminal/output.ts';

/** Options that affect the verdict and that `--follow` does not support. */
const unsupportedOptions = [
  ...(['workload', 'model', 'nilIsUnknown', 'observeFailedCas', 'order', 'merge', 'key', 'total', 'accounts'] as const),
  ...(['sequentialKeys', 'linearizableKeys', 'writesFollowReads'] as const),
  ...(['leaseMs', 'fenced', 'budget', 'timeoutMs', 'strict', 'linearization', 'html'] as const),
];

export async function followCommand(paths: readonly string[], options: GivenOptions<'check'>): Promise<ExitCode> {
  const [path, ...others] = paths;
  if (path === undefined || others.length > 0) throw BadInput.conflict('--follow takes exactly one history');
  const unsupportedOption = unsupportedOptions.find((name) => options[name] !== undefined);
  if (unsupportedOption !== undefined) {
    const { name } = optionsOf('check').find(({ field }) => field === unsupportedOption)!;
    throw BadInput.conflict(
      `--follow only checks registers for linearizability and does not support --${name}: check the finished history without --follow`,
    );
  }
  const interrupt = onInterrupt(() => process.stderr.write('stopping and reporting the verdict so far\n'));
  const results = await followHistory(path, {
    initial: options.initial,
    signal: interrupt.signal,
    onProgress(state) {
      if (!options.quiet) process.stderr.write(`${verdictWord(state.valid)} so far: ${sizeOf(state)}\n`);
    },
  }).finally(interrupt.release);
  const { valid, reason, failure } = results;
  if (options.json) printJson(results);
  else {
    process.stdout.write(`${displayText(path)}: ${verdictWord(valid)}, ${sizeOf(results)}\n`);
    if (reason !== undefined) process.stdout.write(`  ${reason}\n`);
    if (failure !== null) process.stdout.write(describeFailure(failure, failure.line));
  }
  return exitCodeOf(valid);
}

const sizeOf = ({ ops, keys }: Pick<FollowedHistory, 'ops' | 'keys'>): string =>
  `${plural(ops, 'op')} on ${plural(keys, 'register')}`;

function describeFailure({ verdict, held }: IncrementalFailure, lines: number): string {
  const bullets = explanationOf(verdict.failures[0] ?? {})
    .map((sentence) => `  - ${sentence}\n`)
    .join('');
  const initialValueNote =
    held === undefined
      ? ''
      : `  The initial value above is ${formatValue(held)}, which the register held before these ops.\n`;
  return `${bullets}${initialValueNote}  Detected at line ${lines}.\n`;
}
