import { libraryOptions } from '../../engine/options/table.ts';
import { prepareTest } from '../../engine/spec/prepare-test.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { createProgram, type Dispatch } from '../parsing/program.ts';

/** The spec that `ftest TARGET …` would run, without running it. */
export async function specOfCommand(target: string, ...words: readonly string[]): Promise<TestSpec> {
  let spec: TestSpec | undefined;
  const dispatch: Dispatch = async (_name, _args, options) => {
    ({ spec } = await prepareTest('test', { target, ...libraryOptions('test', options) }));
  };
  await createProgram('0', dispatch, 'test').parseAsync(['test', target, ...words], { from: 'user' });
  return spec!;
}
