/** Pads stored JSON with whitespace. Parsing drops it again, so histories and checkers do not depend on its size. */
import { createHash } from 'node:crypto';
import { type TuningParameter, valueSizeName } from '../../node-contract/system.ts';

export const valueSize: TuningParameter = {
  name: valueSizeName,
  summary: 'bytes to which clients pad each value that they store',
  default: 0,
  min: 0,
  // 90,000 writes of this size fit into etcd's quota of 2 GiB.
  max: 16_384,
};

let filler: string | undefined;

/** Returns irregular whitespace, because a server could compress a run of spaces to almost nothing. */
function makeFiller(): string {
  const noise = createHash('shake256', { outputLength: valueSize.max }).digest();
  return Array.from(noise, (byte) => ' \t\n\r'[byte % 4]).join('');
}

/** Pads JSON text to the size in the target's options. Equal texts stay equal, so that a server can compare them. */
export function padded(json: string, options: Readonly<Record<string, string>>): string {
  const size = Number(options[valueSizeName] ?? 0);
  if (size <= json.length) return json;
  filler ??= makeFiller();
  return json.padEnd(size, filler);
}
