/** Loads the adapters into programs through the variables of their interpreters. docs/reference/harvest.md has their protocol. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { NodePlan } from '../../harness/systems/server-definition.ts';

type Variables = Readonly<Record<string, string | undefined>>;

/** The header that names a request's context. */
export const contextHeader = 'X-Ftest-Context';

/** PostgreSQL's clients would otherwise use TLS whenever it is offered, which only costs time. Their own settings override this. */
export const tlsOnlyIfRequired = { PGSSLMODE: 'disable' };

export const folderOnNodes = '/etc/ftest-adapters';

/** The manual names the place of the adapters in the package, so it does not follow that of their sources. */
const folderFromHere = import.meta.url.endsWith('.ts') ? 'adapters/' : '../../runtime/harvest/adapters/';

export const sourceFolder = (): string => fileURLToPath(new URL(folderFromHere, import.meta.url));

let sources: ReadonlyMap<string, string> | undefined;

/** Returns the text of each file, by its relative path. */
export function adapterFiles(): ReadonlyMap<string, string> {
  const folder = sourceFolder();
  sources ??= new Map(
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((path) => /\.(?:py|rb|cjs)$/.test(path))
      .sort()
      .map((path) => [path, readFileSync(join(folder, path), 'utf8')]),
  );
  return sources;
}

export const joined = (separator: string, ...parts: readonly (string | undefined)[]): string =>
  parts.filter(Boolean).join(separator);

/** Returns the variables for the languages whose adapters both record and replay. */
export function interpreterVariables(folder: string, { PYTHONPATH, RUBYOPT }: Variables): Record<string, string> {
  return {
    PYTHONPATH: joined(':', `${folder}/python`, PYTHONPATH),
    RUBYOPT: joined(' ', RUBYOPT, `-r${folder}/rails.rb`),
  };
}

/** @param folder A folder with a copy of the adapters. Its path must have no spaces, because Ruby cannot quote them. */
export const recordingVariables = (folder: string, logFolder: string, given: Variables): Record<string, string> => ({
  ...interpreterVariables(folder, given),
  NODE_OPTIONS: joined(' ', given.NODE_OPTIONS, `--require ${folder}/node.cjs`),
  FTEST_HARVEST_LOGS: logFolder,
});

export type Files = readonly (readonly [path: string, text: string])[];

/** Loads the adapters into a simulated node. No file of the project changes, so production never has this code. */
export const withAdapters = (plan: NodePlan, variables: Record<string, string>, files: Files = []): NodePlan => ({
  ...plan,
  files: {
    ...plan.files,
    ...Object.fromEntries([...adapterFiles(), ...files].map(([path, text]) => [`${folderOnNodes}/${path}`, text])),
  },
  environment: { ...plan.environment, ...interpreterVariables(folderOnNodes, plan.environment ?? {}), ...variables },
});
