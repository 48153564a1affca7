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

const firstNemeses = [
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

/** Seeds depend on the order, so append new nemeses. */
const laterNemeses = [slowConnectionNemesis, ...failpointNemeses, stopNemesis];

/** A custom nemesis may not have one of these names. It replaces a later nemesis, whose name it may have had first. */
export const reservedNemesisNames = firstNemeses.map(({ name }) => name);

export const nemeses: ReadonlyMap<string, Nemesis> = new Map(
  [...firstNemeses, ...laterNemeses].map((nemesis) => [nemesis.name, nemesis]),
);
