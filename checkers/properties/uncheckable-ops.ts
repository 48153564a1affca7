/** The errors with which a property checker leaves an object undecided. */
import { withArticle } from '../../history/display.ts';
import { formatValue } from '../../history/value.ts';
import type { Calls } from '../models/calls.ts';

/**
 * An op that the checker cannot interpret. It may have done anything, so the verdict on its object is unknown.
 */
export class UncheckableOp extends Error {
  override readonly name = 'Unjudgeable';
  /** The op's zero-based index in the history. */
  readonly index: number | undefined;

  constructor(message: string, index?: number) {
    super(message);
    this.index = index;
  }
}

/** Thrown if an object's state was never observed. */
export class Untested extends UncheckableOp {}

/** Throws if a call's `f` is not in `supportedFs`. */
export function expectCalls({ f, length, invocation }: Calls, checker: string, supportedFs: readonly string[]): void {
  for (let call = 0; call < length; call++) {
    if (supportedFs.includes(f[call]!)) continue;
    throw unknownCall(f[call]!, invocation[call]!, checker, supportedFs);
  }
}

/** Creates the error for an op that the checker does not support. */
export const unknownCall = (f: string, index: number, checker: string, supportedFs: readonly string[]): UncheckableOp =>
  new UncheckableOp(
    `the op is ${withArticle(f)}, but the ${checker} checker supports only ${supportedFs.join(', ')}; choose another checker`,
    index,
  );

/** Throws for a malformed result. */
export function unexpectedResult({ f, output, completion }: Calls, call: number, expected: string): never {
  const problem = `the ${f[call]} returned ${formatValue(output[call]!)}`;
  throw new UncheckableOp(`${problem}; expected ${expected}`, completion[call]);
}

/** Throws for a malformed input. */
export function unexpectedInput({ f, input, invocation }: Calls, call: number, expected: string): never {
  const problem = `the op is ${withArticle(f[call]!)} of ${formatValue(input[call]!)}`;
  throw new UncheckableOp(`${problem}; expected ${expected}`, invocation[call]);
}
