/** Access to Node's private parts. Only the files in this folder may depend on them. */
import { createRequire } from 'node:module';
import process from 'node:process';
import { getSystemErrorMap } from 'node:util';
import type { Untyped } from '../../machine/running.ts';

/** Loads a built-in module by name, including the deprecated ones that start with an underscore. */
export const builtin: (name: string) => Untyped = createRequire(import.meta.url);

export const binding = (name: string): Untyped => (process as Untyped).binding(name);

/** Returns the private symbol with this description that an object has. */
export function symbolOf(owner: object, description: string): symbol {
  const symbol = Object.getOwnPropertySymbols(owner).find((each) => each.description === description);
  if (symbol === undefined) throw new TypeError(`the symbol ${description} is missing`);
  return symbol;
}

const errorNumbers = new Map([...getSystemErrorMap()].map(([number, [code]]) => [code, number]));

/** Returns libuv's number for an error such as `ECONNRESET`. */
export const errorNumber = (code: string): number => errorNumbers.get(code) as number;

/** Returns the JavaScript object that a native handle belongs to. */
export function ownerOf(handle: Untyped): Untyped {
  const key = Object.getOwnPropertySymbols(handle).find(({ description }) => description === 'owner_symbol');
  return key && handle[key];
}
