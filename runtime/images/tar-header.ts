/** Decodes ustar, GNU, and PAX headers. Names are Latin-1 strings with one character per byte, as they need not be UTF-8. */
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { damaged, quoted } from './image-errors.ts';

export const blockBytes = 512;

export interface TarEntry {
  /** `special` is a device or a FIFO. */
  readonly type: 'file' | 'folder' | 'symlink' | 'hard-link' | 'special';
  readonly name: string;
  readonly target: string;
  readonly size: number;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly mtimeSeconds: number;
}

/** The PAX records that override fields of the next header. */
export type Overrides = Map<string, string>;

const types: Readonly<Record<string, TarEntry['type']>> = {
  '\0': 'file',
  0: 'file',
  1: 'hard-link',
  2: 'symlink',
  3: 'special',
  4: 'special',
  5: 'folder',
  6: 'special',
  7: 'file',
};

const usedRecords: ReadonlySet<string> = new Set(['path', 'linkpath', 'size', 'uid', 'gid', 'mtime']);
const idMax: number = 2 ** 32 - 1;
/** The range of a Date. */
const secondsMax = 8.64e12;

export const quotedName = (name: string): string => quoted(Buffer.from(name, 'latin1').toString());

export const typeFlagOf = (header: Buffer): string => header.toString('latin1', 156, 157);

export const sizeOf = (header: Buffer): number => inRange('size', numberAt(header, 124, 12));

export function verifyChecksum(header: Buffer): void {
  let sum = 0;
  for (let at = 0; at < blockBytes; at++) sum += at >= 148 && at < 156 ? 0x20 : (header[at] as number);
  if (sum !== numberAt(header, 148, 8)) throw damaged('a tar header has a wrong checksum');
}

export function parseEntry(header: Buffer, overrides: Overrides): TarEntry {
  const field = (key: string, start: number, length: number, min?: number, max?: number): number =>
    inRange(key, Math.floor(Number(overrides.get(key) ?? numberAt(header, start, length))), min, max);
  const prefix = textAt(header, 257, 6) === 'ustar' ? textAt(header, 345, 155) : '';
  const name = overrides.get('path') ?? (prefix === '' ? '' : `${prefix}/`) + textAt(header, 0, 100);
  const flag = typeFlagOf(header);
  if (flag === 'S') throw sparseFileError();
  const type = types[flag] === 'file' && name.endsWith('/') ? 'folder' : types[flag];
  if (type === undefined) throw damaged(`${quotedName(name)} has the unknown tar type ${quoted(flag)}`);
  return {
    type,
    name,
    target: overrides.get('linkpath') ?? textAt(header, 157, 100),
    size: type === 'file' ? field('size', 124, 12) : 0,
    mode: field('mode', 100, 8) & 0o7777,
    uid: field('uid', 108, 8, 0, idMax),
    gid: field('gid', 116, 8, 0, idMax),
    mtimeSeconds: field('mtime', 136, 12, -secondsMax, secondsMax),
  };
}

export const isExtension = (flag: string): boolean => 'xgLK'.includes(flag);

/** Adds the content of an extended header to `overrides`. Global headers are ignored, as they are by Docker. */
export function parseExtension(flag: string, content: Buffer, overrides: Overrides): void {
  if (flag === 'L') overrides.set('path', textAt(content, 0, content.length));
  if (flag === 'K') overrides.set('linkpath', textAt(content, 0, content.length));
  if (flag !== 'x') return;
  for (let at = 0; at < content.length; ) {
    const end = at + Number.parseInt(content.toString('latin1', at, at + 20), 10);
    const [, key, value = ''] = /^\d+ ([^=]+)=(.*)\n$/s.exec(content.toString('latin1', at, end)) ?? [];
    if (key === undefined || end > content.length) throw damaged('a PAX header is malformed');
    if (key.startsWith('GNU.sparse.')) throw sparseFileError();
    if (usedRecords.has(key) && value.includes('\0')) throw damaged(`the PAX record ${key} contains a null byte`);
    if (usedRecords.has(key) && value !== '') overrides.set(key, value);
    at = end;
  }
}

const sparseFileError = (): SpecError => new SpecError('it has a sparse tar entry: archive it without --sparse');

function inRange(key: string, value: number, min = 0, max: number = Number.MAX_SAFE_INTEGER): number {
  if (value >= min && value <= max) return value;
  throw damaged(`a tar header has an invalid ${key}`);
}

function textAt(bytes: Buffer, start: number, length: number): string {
  let end = start;
  while (end < start + length && bytes[end] !== 0) end++;
  return bytes.toString('latin1', start, end);
}

/** Reads an octal number, or a binary one if the highest bit is set. Returns NaN if it is malformed. */
function numberAt(header: Buffer, start: number, length: number): number {
  if ((header[start] as number) < 0x80) return Number(`0o0${textAt(header, start, length).trim()}`);
  return Number(BigInt.asIntN(8 * length - 1, BigInt(`0x${header.toString('hex', start, start + length)}`)));
}
