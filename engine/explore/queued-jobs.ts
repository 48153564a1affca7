/** Sends the jobs of a search to the workers of a queue. */
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { Session } from '../progress.ts';
import type { Searchers } from './search.ts';

const queuedJobsMax = 32_768;

export async function startQueuedJobs(url: string, perBlock: number, { emit }: Session): Promise<Searchers> {
  const { startQueuePool } = await import('../queue/queue-pool.ts');
  const onWarning = (message: string): void => void emit({ type: 'warning', message });
  const pool = await startQueuePool({ url, task: 'jobs', perBlock, onWarning });
  return {
    width: queuedJobsMax,
    close: () => pool.close(),
    async run({ job }, signal) {
      const report = await pool.run(job, signal);
      // A worker uses its own config file and installation, which the results must not name.
      const { config, options } = job.spec;
      const withLocalPaths = <Run extends { readonly spec: TestSpec }>(run: Run): Run => ({
        ...run,
        spec: { ...run.spec, ...(config !== undefined && { config }), options },
      });
      const { findings, inconclusiveRuns, errors = [] } = report;
      return {
        ...report,
        findings: findings.map(withLocalPaths),
        inconclusiveRuns: inconclusiveRuns.map(withLocalPaths),
        errors: errors.map(withLocalPaths),
      };
    },
  };
}
