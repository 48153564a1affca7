/** Starts the spare copy that takes the retry after a crash, and watches its start. */

import { setTimeout as sleep } from 'node:timers/promises';
import { specOptions } from '../../harness/options/spec-options.ts';
import type { Background, Statement } from '../../harness/races/trial.ts';
import { type NamedNode, nodesNamed } from '../cluster/addresses.ts';
import type { DataWatch } from './data/data-watch.ts';
import { withoutData } from './data/stored-code.ts';
import type { TrialSetting } from './setting.ts';
import { StatementWatch, settling, untilQuiet } from './statement-watch.ts';
import { versionOfFiles } from './uncompared-data.ts';

interface Spare {
  readonly node: NamedNode;
  /** See `Observation.spareStart`. */
  readonly statements: readonly Statement[] | undefined;
}

/** Rails only checks that the process in this file has ended. */
const railsPidFile = '/tmp/pids/server.pid';

const versionOfOwnFiles = ({ scope }: TrialSetting, node: string): string =>
  versionOfFiles(new Map([...(scope.fileVersionsOf?.(node) ?? [])].filter(([path]) => !path.endsWith(railsPidFile))));

async function usesStoredCode(queries: readonly string[], data: DataWatch): Promise<boolean> {
  const codes = await Promise.all([...data.barriers.values()].map((barrier) => barrier.readCode()));
  return queries.map(withoutData).some((sql) => codes.some((code) => code.expand(sql).usesStoredCode));
}

/** Resolves with undefined if the role already has a second node. */
export async function startSpare(
  setting: TrialSetting,
  data: DataWatch,
  role: string,
  { sites, pollMs, gapMs = 0 }: Background,
): Promise<Spare | undefined> {
  const [original, second] = nodesNamed(setting.nodes, role);
  if (second !== undefined) return undefined;
  const watch = new StatementWatch(setting);
  let workedMs = 0;
  watch.listener = {
    delivered({ statement }) {
      if (!sites.includes(statement.site)) workedMs = performance.now();
    },
  };
  await watch.start();
  const copy = await setting.createCopyOf(original!.node);
  const node = copy.endpoint;
  const filesBefore = versionOfOwnFiles(setting, node.node);
  await copy.start();
  await untilQuiet(() => workedMs, pollMs + gapMs + settling.quietMs, settling.limitMs);
  await sleep(specOptions(setting.test.spec).warmUpMs ?? 0);
  const statements = watch.statements.filter(({ from }) => from === node.node);
  const queries = statements.flatMap((statement) => watch.sqlOf(statement)?.sql ?? []);
  const mayDiffer = versionOfOwnFiles(setting, node.node) !== filesBefore || (await usesStoredCode(queries, data));
  return { node, statements: mayDiffer ? undefined : statements };
}
