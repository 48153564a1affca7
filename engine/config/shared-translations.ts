/** Hands the translated files of a config down to worker threads, so that they need not load Babel, which takes half a second. */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import type { Jiti, TransformOptions, TransformResult } from 'jiti';

interface Translation {
  /** The source and the options. */
  readonly input: string;
  readonly code: string;
}

/** A worker gets a copy of the value under this key when it starts. */
const environmentKey = 'ftest.configTranslations';

/** Returns a `transform` for jiti. It uses the compiler unless this thread or a parent has translated the same text. */
export function sharedTransform(compiler: Jiti): (options: TransformOptions) => TransformResult {
  const byFile = (getEnvironmentData(environmentKey) ?? new Map()) as Map<string | undefined, Translation>;
  setEnvironmentData(environmentKey, byFile);
  return (options) => {
    const input = JSON.stringify(options);
    const known = byFile.get(options.filename);
    const code = known?.input === input ? known.code : compiler.transform(options);
    byFile.set(options.filename, { input, code });
    return { code };
  };
}
