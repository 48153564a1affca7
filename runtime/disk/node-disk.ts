/** The interface through which faults reach a node's disk, whether it is simulated or a FUSE file system. */

import type { Test } from '../../harness/parts/test.ts';
import { diskErrors, type FaultName, faultsNeeding, powerFailures } from '../../harness/spec/fault.ts';
import { hasTriggerOn } from '../../harness/systems/server-triggers.ts';
import type { OnDiskEffect } from '../host/disk-effect.ts';
import type { DiskFault } from './faulty-disk.ts';

export interface NodeDisk {
  /** Resolves when the disk server exits, after which the node's files are gone. */
  readonly ended: Promise<void>;
  /** The host folders that back the node's volumes. */
  readonly folders: readonly string[];
  /** Whether syncs may have silently lost data. If so, a kill must also fail the power, to expose the loss. */
  readonly hasLostWrites: boolean;
  inject(fault: DiskFault): Promise<void>;
  /** Sets the function that is called whenever a fault takes effect, before the node can notice that. */
  watchEffects(onEffect: OnDiskEffect): void;
  /** Holds the nth sync from now for a moment, and calls `onHeld` when it begins. A count of 0 cancels the request. */
  holdSync?(nth: number, onHeld: () => void): Promise<void>;
  /** Makes the current contents durable. */
  syncAll(): Promise<void>;
  /** Discards the data that failed syncs lost. Call this before starting the node. */
  reread(): Promise<void>;
  /**
   * Loses changes that no completed sync has made durable. The disk has no power while `kill` runs, so the node can
   * make nothing more durable between the failure and its exit.
   */
  failPower(kill?: () => Promise<void>): Promise<void>;
}

/** The faults that need the disk model when they are injected into a third-party system. */
export const diskFaults: ReadonlySet<FaultName> = new Set([...faultsNeeding('disk'), ...powerFailures]);

export const usesDiskModel = (f: FaultName): boolean => diskFaults.has(f) || diskErrors.includes(f);

/** Whether the test injects disk faults or waits for syncs. */
export const needsDiskModel = ({ faults = [], triggers }: Test): boolean =>
  faults.some(usesDiskModel) || hasTriggerOn('fsync', triggers);
