/** Lets client code read real files through the asynchronous APIs, as database drivers do for their metadata. */

import fs from 'node:fs';
import type { Incarnation } from '../../machine/incarnation.ts';
import { patch, runAs, type Untyped } from '../../machine/running.ts';

const reads = ['access', 'lstat', 'readdir', 'readFile', 'readlink', 'realpath', 'stat'];

const isClient = (incarnation: Incarnation): boolean => incarnation === incarnation.world.harness;

/** A read takes no simulated time, so that a library that caches its result behaves the same in every run. Call this after `installRefusals`. */
export function installClientFiles(): void {
  for (const name of reads) {
    const read = async (args: readonly unknown[]): Promise<unknown> =>
      runAs(undefined, () => (fs as Untyped)[`${name}Sync`](...args));
    const refusePromise = patch(fs.promises, name, (incarnation, ...args) =>
      isClient(incarnation) ? read(args) : refusePromise(...args),
    );
    const refuseCallback = patch(fs, name, (incarnation, ...args) => {
      if (!isClient(incarnation)) return refuseCallback(...args);
      const callback = args.pop();
      return void read(args).then(
        (result) => process.nextTick(callback, null, result),
        (error) => process.nextTick(callback, error),
      );
    });
  }
}
