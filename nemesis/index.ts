/** The built-in nemeses. */
import type { Nemesis } from '../harness/test-parts.ts';
import { anyOrderNemesis } from './any-order.ts';
import { clockNemesis, strobeNemesis } from './clock.ts';
import { latencyNemesis, lostResponseNemesis, resetNemesis } from './connection.ts';
import {
  eioNemesis,
  enospcNemesis,
  failedFsyncNemesis,
  ignoredFsyncNemesis,
  loseUnfsyncedNemesis,
  misdirectNemesis,
  slowDiskNemesis,
  tornWriteNemesis,
} from './disk.ts';
import { bitflipNemesis, truncateNemesis } from './file-damage.ts';
import { killNemesis, pauseNemesis } from './kill-and-pause.ts';
import { membershipNemesis } from './membership.ts';
import { killProcessNemesis, pauseProcessNemesis } from './one-process.ts';
import { operationNemesis } from './operation.ts';
import { corruptNemesis, duplicateNemesis, holdNemesis, packetNemesis, rateNemesis, reorderNemesis } from './packet.ts';
import { partitionNemesis } from './partition.ts';
import { slowNemesis } from './slow.ts';
import { upgradeNemesis } from './upgrade.ts';

export const nemeses: ReadonlyMap<string, Nemesis> = new Map(
  [
    partitionNemesis,
    packetNemesis,
    killNemesis,
    pauseNemesis,
    clockNemesis,
    duplicateNemesis,
    reorderNemesis,
    corruptNemesis,
    rateNemesis,
    holdNemesis,
    lostResponseNemesis,
    resetNemesis,
    latencyNemesis,
    slowNemesis,
    killProcessNemesis,
    pauseProcessNemesis,
    strobeNemesis,
    membershipNemesis,
    operationNemesis,
    upgradeNemesis,
    loseUnfsyncedNemesis,
    tornWriteNemesis,
    eioNemesis,
    enospcNemesis,
    failedFsyncNemesis,
    slowDiskNemesis,
    misdirectNemesis,
    ignoredFsyncNemesis,
    truncateNemesis,
    bitflipNemesis,
    anyOrderNemesis,
  ].map((nemesis) => [nemesis.name, nemesis]),
);
