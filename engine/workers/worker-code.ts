/**
 * Loads the code of a worker thread. Loading the library takes longer than many searches of a reference target do, so their
 * simulations use a script whose compiled code is cached. Objects must not cross between the two, so a config file needs the library.
 */
import { fileURLToPath } from 'node:url';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { type CachedScript, loadScript } from '../../harness/support/cached-script.ts';
import { builtFile } from '../built-file.ts';

type WorkerJobs = typeof import('./worker-jobs.ts');

let script: CachedScript<WorkerJobs> | undefined;

const simulatesReferenceTarget = ({ runtime, config, program, simulator }: TestSpec): boolean =>
  runtime === 'sim' && (config ?? program ?? simulator) === undefined;

export async function withCodeFor<Answer>(
  spec: TestSpec,
  work: (jobs: WorkerJobs) => Promise<Answer>,
): Promise<Answer> {
  // The script is minified, so its stack traces are of no use.
  if (!simulatesReferenceTarget(spec) || process.env.FTEST_DEBUG === '1') return work(await import('./worker-jobs.ts'));
  const folder = fileURLToPath(builtFile('compiled'));
  script ??= loadScript(fileURLToPath(builtFile('engine/worker-jobs.cjs')), { folder, name: 'worker' });
  // A worker is terminated without notice, so it cannot wait until its end.
  return work(script.exports).finally(script.save);
}
