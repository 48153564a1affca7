import { type GivenOptions, libraryOptions } from '../../engine/options/table.ts';
import { merge } from '../../engine/runs/merge.ts';
import type { ExitCode } from '../exit.ts';
import { RunsReport } from '../terminal/report-runs.ts';

export async function mergeCommand(stores: readonly string[], options: GivenOptions<'merge'>): Promise<ExitCode> {
  const report = new RunsReport();
  const results = await merge({
    stores,
    ...libraryOptions('merge', options),
    onProgress: (event) => report.onEvent(event),
  });
  return report.print(results, options);
}
