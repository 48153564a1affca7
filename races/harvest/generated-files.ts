/** The files that a harvest's migration and suite have written in their view of the project. A server may need them too. */

import { dirname, relative, resolve } from 'node:path';
import { SupervisorNeeded } from '../../harness/diagnostics/supervisor-needed.ts';
import type { ModuleCheck } from '../../runtime/sim/machine/incarnation.ts';

/** The limits for a simulated server, whose every run copies the files. */
export const servedFilesMax = { count: 2000, mebibytes: 16 };

/** Throws a SupervisorNeeded if a module is a generated file, because the simulator for Node.js loads only real ones. */
export function refuseGeneratedModule(
  paths: ReadonlySet<string>,
  { id, from, realFile }: Parameters<ModuleCheck>[0],
): void {
  if (paths.size === 0 || (realFile !== undefined && !paths.has(realFile))) return;
  const name = id.replace(/^file:\/\//, '');
  const stem = /^\.{0,2}(?:\/|$)/.test(name) ? resolve(dirname(from), name) : `/node_modules/${name}`;
  const file = realFile ?? [...paths].find((path) => `${path}/`.includes(`${stem}/`) || path.includes(`${stem}.`));
  if (file === undefined) return;
  const need = `the server loads ${relative('.', file)}, which the harvest has generated`;
  throw new SupervisorNeeded(`${need}: build the project first, or pass --supervised`, need);
}
