/** Recursion on the heap, for algorithms whose depth grows with the history and would overflow the call stack. */

/** A recursive function, written as a generator. It makes each recursive call with `yield* nested(call)`. */
export type Nested<Result> = Generator<Nested<unknown>, Result, unknown>;

/** Makes a recursive call and returns its result. */
export function* nested<Result>(call: Nested<Result>): Nested<Result> {
  return (yield call) as Result;
}

/** Runs a recursive function to completion. An exception ends the whole computation; callers in it cannot catch it. */
export function runNested<Result>(root: Nested<Result>): Result {
  const stack: Nested<unknown>[] = [root];
  let result: unknown;
  while (stack.length > 0) {
    const step = stack.at(-1)!.next(result);
    result = step.done ? step.value : undefined;
    if (step.done) stack.pop();
    else stack.push(step.value);
  }
  return result as Result;
}
