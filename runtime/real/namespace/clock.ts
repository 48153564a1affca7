/** Fakes the clock of a node in namespaces, as described in third-party/fake-clock.ts. */

import { mkdir, open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { faketimeLibrary, faketimePackage, findLibfaketime } from '../../installed.ts';
import type { Volume } from '../os/damage.ts';
import { runAsRoot } from '../os/root.ts';
import {
  clockEnvironment,
  clockFolder,
  FakeClock,
  neutralSetting,
  settingFile,
  settingText,
} from '../third-party/fake-clock.ts';
import type { SystemClock } from '../third-party/system-node.ts';
import type { Namespaces } from './namespaces.ts';
import type { ProcessSandbox } from './sandbox.ts';

export class ProcessClock {
  /** The mount through which the node reads its clock setting. */
  readonly mount: Volume;
  readonly #library: string;
  readonly #id: string;
  readonly #namespaces: Namespaces;

  private constructor(folder: string, library: string, id: string, namespaces: Namespaces) {
    this.mount = { source: folder, folder: clockFolder };
    this.#library = library;
    this.#id = id;
    this.#namespaces = namespaces;
  }

  /**
   * Creates a clock. Throws a RuntimeFailed if libfaketime is not installed.
   *
   * @param folder The folder for the settings file.
   */
  static async make(folder: string, id: string, namespaces: Namespaces): Promise<ProcessClock> {
    const library = findLibfaketime();
    if (library === undefined)
      throw new RuntimeFailed(
        `clock faults on third-party systems need libfaketime: apt-get install ${faketimePackage}`,
      );
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, settingFile), settingText(neutralSetting));
    return new ProcessClock(folder, library, id, namespaces);
  }

  /** Adds the variables that make a node's programs use the fake clock. */
  environment(environment: Readonly<Record<string, string>> = {}): Readonly<Record<string, string>> {
    return clockEnvironment(this.#library, environment);
  }

  /** Returns the clock of the program that runs in the sandbox that `currentSandbox` returns. */
  of(currentSandbox: () => ProcessSandbox): SystemClock {
    const clock = new FakeClock((setting) => this.#write(setting));
    const program = {
      name: this.#id,
      isRunning: async () => (await currentSandbox().state()).running,
      hasLibrary: async () => (await currentSandbox().hasLoaded(faketimeLibrary)) !== false,
      date: () => this.#date(),
    };
    const started = (): Promise<void> => clock.started(Date.now());
    return {
      change: (change) => clock.change(change),
      starting: started,
      started,
      verify: () => clock.verify(program),
    };
  }

  /** Overwrites the setting in place with one write, so that it is never missing or partial. */
  async #write(setting: string): Promise<void> {
    const file = await open(join(this.mount.source, settingFile), 'r+');
    try {
      await file.write(settingText(setting), 0);
    } finally {
      await file.close();
    }
  }

  async #date(): Promise<string> {
    const variables = Object.entries(this.environment()).map(([name, value]) => `${name}=${value}`);
    const [enter, ...args] = this.#namespaces.enter(['env', ...variables, 'date', '+%s.%N']);
    return runAsRoot(enter as string, ...args);
  }
}
