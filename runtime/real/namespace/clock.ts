/** Fakes the clock of a node in namespaces, as described in third-party/fake-clock.ts. */

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { faketimeLibrary } from '../../installed.ts';
import type { Volume } from '../os/damage.ts';
import { runAsRoot } from '../os/root.ts';
import {
  clockEnvironment,
  clockFolder,
  FakeClock,
  neutralSetting,
  requireLibfaketime,
  settingFile,
  settingText,
} from '../third-party/fake-clock.ts';
import type { SystemClock } from '../third-party/system-node.ts';
import type { Namespaces } from './namespaces.ts';
import type { ProcessSandbox } from './sandbox.ts';

export interface ProcessClock extends SystemClock {
  /** The mount through which the node reads its clock setting. */
  readonly mount: Volume;
  /** Adds the variables that make a node's programs use the fake clock. */
  environment(environment?: Readonly<Record<string, string>>): Readonly<Record<string, string>>;
}

/** Creates a clock whose settings file is in `folder`. Throws a RuntimeFailed if libfaketime is not installed. */
export async function makeClock(
  folder: string,
  id: string,
  namespaces: Namespaces,
  currentSandbox: () => ProcessSandbox,
): Promise<ProcessClock> {
  const library = requireLibfaketime();
  const file = join(folder, settingFile);
  await mkdir(folder, { recursive: true });
  await writeFile(file, settingText(neutralSetting));
  const variables = Object.entries(clockEnvironment(library, {})).map(([name, value]) => `${name}=${value}`);

  // The setting is overwritten in place with one write, so that it is never missing or partial.
  const clock = new FakeClock((setting) => writeFile(file, settingText(setting), { flag: 'r+' }));
  const program = {
    name: id,
    isRunning: async () => (await currentSandbox().state()).running,
    hasLibrary: async () => (await currentSandbox().hasLoaded(faketimeLibrary)) !== false,
    date: () => runAsRoot(...namespaces.enter(['env', ...variables, 'date', '+%s.%N'])),
  };
  const started = (): Promise<void> => clock.started(Date.now());

  return {
    mount: { source: folder, folder: clockFolder },
    environment: (environment = {}) => clockEnvironment(library, environment),
    change: (change) => clock.change(change),
    starting: started,
    started,
    verify: () => clock.verify(program),
  };
}
