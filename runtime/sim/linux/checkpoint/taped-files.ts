/**
 * The only way in which the simulator may access a machine's files. While a boot is played back the machine is still empty,
 * so the results come from its tape. Other paths are accessed as usual.
 */

import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import {
  readTree as readTreeDirectly,
  statOf as statOfDirectly,
  writeTree as writeTreeDirectly,
} from '../../../disk/file-tree.ts';
import type { Tape } from './tape.ts';

/** The tapes in use, by the root folder of their machine. */
export const tapes = new Map<string, Tape>();

const rootPattern = /^\/proc\/\d+\/root/;

/** The lists of prepared files are large, and all runs share them. */
const digestsOfLists = new WeakMap<object, string>();

/** Set during an access. Those that it makes itself are not taped, because playback skips them. */
let isNested = false;

function describe(argument: unknown): string {
  if (typeof argument === 'string') return argument.replace(rootPattern, '');
  if (argument instanceof Uint8Array) return createHash('sha1').update(argument).digest('base64');
  if (Array.isArray(argument))
    return getOrInsert(digestsOfLists, argument, () => describe(Buffer.from(argument.map(describe).join())));
  if (typeof argument !== 'object' || argument === null) return String(argument);
  return Object.values(argument).map(describe).join();
}

function tapeOf(args: readonly unknown[]): Tape | undefined {
  const place = args.find((each): each is string => typeof each === 'string' && rootPattern.test(each));
  return place === undefined ? undefined : tapes.get(rootPattern.exec(place)?.[0] as string);
}

/** Wraps a function that has a path among its arguments. Its arguments and its result must be plain data. */
export const taped = <Access extends (...args: never[]) => unknown>(access: Access): Access =>
  ((...args) => {
    const tape = tapes.size === 0 || isNested ? undefined : tapeOf(args);
    if (tape === undefined) return access(...args);
    isNested = true;
    try {
      return tape.access([access.name, ...args.map(describe)].join('\0'), () => access(...args));
    } finally {
      isNested = false;
    }
  }) as Access;

export const existsSync = taped(fs.existsSync);
export const lstatSync = taped(fs.lstatSync);
export const mkdirSync = taped(fs.mkdirSync);
export const readdirSync = taped(fs.readdirSync);
export const readFileSync = taped(fs.readFileSync);
export const readlinkSync = taped(fs.readlinkSync);
export const renameSync = taped(fs.renameSync);
export const rmSync = taped(fs.rmSync);
export const statSync = taped(fs.statSync);
export const symlinkSync = taped(fs.symlinkSync);
export const chmodSync = taped(fs.chmodSync);
export const linkSync = taped(fs.linkSync);
export const lutimesSync = taped(fs.lutimesSync);
export const truncateSync = taped(fs.truncateSync);
export const writeFileSync = taped(fs.writeFileSync);
export const readTree = taped(readTreeDirectly);
export const statOf = taped(statOfDirectly);
export const writeTree = taped(writeTreeDirectly);
