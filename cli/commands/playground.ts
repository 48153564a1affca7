/** `ftest playground`: writes the interactive page for a run or a schedule, and opens it. */
import { existsSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { registryOf } from '../../engine/config/config.ts';
import type { Options } from '../../engine/options/table.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { renderPlayground, whyNotPlayable } from '../../reports/server/playground-page.ts';
import { readRun } from '../../reports/store/recorded-run.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { showPage } from '../terminal/show-page.ts';

export async function playgroundCommand(
  argument: string | undefined,
  { store, config }: Options<'playground'>,
): Promise<ExitCode> {
  const latest = join(store, 'latest');
  if (argument === undefined && !existsSync(latest)) {
    throw BadInput.notARun(
      `${store} contains no runs: pass a run's folder or a schedule, or select another store with --store`,
    );
  }
  const path = argument ?? latest;
  const { spec, page, sha256 } = await loadSource(path, config);
  const reason = whyNotPlayable(spec);
  if (reason !== undefined) throw BadInput.unsupported(`the playground cannot open ${path}: ${reason}`);
  const customCode =
    spec.config === undefined
      ? ''
      : (await import('../../engine/config/playground-script.ts')).playgroundScript(spec.config);
  writeFileSync(page, renderPlayground({ spec, sha256, customCode }));
  await showPage(page);
  return exitCodes.valid;
}

async function loadSource(
  path: string,
  config: string | undefined,
): Promise<{ readonly spec: TestSpec; readonly page: string; readonly sha256?: string | undefined }> {
  if (/\.ya?ml$/.test(path) && statSync(path, { throwIfNoEntry: false })?.isFile()) {
    const { prepareSchedule } = await import('../../engine/replay/replay-schedules.ts');
    const { spec } = await prepareSchedule(path, config);
    return { spec, page: path.replace(/\.ya?ml$/, '.html') };
  }
  const { spec: recordedSpec, path: folder, results } = readRun(path);
  const spec = config === undefined ? recordedSpec : { ...recordedSpec, config };
  // Fail early if the config file is missing or no longer defines what the run needs.
  resolveTest(spec, await registryOf(spec));
  return { spec, page: join(folder, 'playground.html'), sha256: results?.history.sha256 };
}
