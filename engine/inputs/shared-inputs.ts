/**
 * The resolved Compose files and the images of a command. Its worker threads inherit them, which saves time, and ensures that all
 * runs test the same images even if a tag moves or a build does not repeat.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

/** A command looks at its inputs again, whereas a worker takes those of its command. */
export type Freshness = 'fresh' | 'inherited';

interface SharedInputs {
  /** Changes whenever a value does. */
  readonly revision: number;
  readonly values: ReadonlyMap<string, unknown>;
}

const dataKey = 'ftest.sharedInputs';

export const sharedInputs = (): SharedInputs =>
  (getEnvironmentData(dataKey) as SharedInputs | undefined) ?? { revision: 0, values: new Map() };

/** The result of `read` must be plain data. */
export async function sharedInput<Value>(
  name: unknown,
  freshness: Freshness,
  read: () => Promise<Value>,
): Promise<Value> {
  const key = JSON.stringify([process.cwd(), name]);
  if (freshness === 'inherited' && sharedInputs().values.has(key)) return sharedInputs().values.get(key) as Value;
  const value = await read();
  const { revision, values } = sharedInputs();
  if (!values.has(key) || JSON.stringify(values.get(key)) !== JSON.stringify(value))
    setEnvironmentData(dataKey, { revision: revision + 1, values: new Map([...values, [key, value]]) });
  return value;
}
