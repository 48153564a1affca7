/** The built-in nemeses. */
import type { Nemesis } from '../harness/parts/test-parts.ts';
import { anyOrderNemesis } from './any-order.ts';
import { clockNemesis, strobeNemesis } from './clock.ts';
import { connectionNemeses, slowConnectionNemesis } from './connection.ts';
import { diskNemeses } from './disk.ts';
import { failpointNemeses } from './failpoint.ts';
import { fileDamageNemeses } from './file-damage.ts';
import { killNemesis, pauseNemesis, stopNemesis } from './kill-and-pause.ts';
import { membershipNemesis } from './membership.ts';
import { singleProcessNemeses } from './one-process.ts';
import { operationNemesis } from './operation.ts';
import { corruptNemesis, duplicateNemesis, holdNemesis, packetNemesis, rateNemesis, reorderNemesis } from './packet.ts';
import { partitionNemesis } from './partition.ts';
import { slowNemesis } from './slow.ts';
import { upgradeNemesis } from './upgrade.ts';

/** No custom nemesis may have the name of one of these. */
export const reservedNemeses: readonly Nemesis[] = [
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
  ...connectionNemeses,
  slowNemesis,
  ...singleProcessNemeses,
  strobeNemesis,
  membershipNemesis,
  operationNemesis,
  upgradeNemesis,
  ...diskNemeses,
  ...fileDamageNemeses,
  anyOrderNemesis,
];

/** A config may already use a later name, so its nemesis replaces the built-in one. Append new ones, because seeds depend on the order. */
const laterNemeses = [slowConnectionNemesis, ...failpointNemeses, stopNemesis];

export const nemeses: ReadonlyMap<string, Nemesis> = new Map(
  [...reservedNemeses, ...laterNemeses].map((nemesis) => [nemesis.name, nemesis]),
);
