/** The files, the records, and the server of a generated store. Any failed file operation ends the process. */

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type Server } from 'node:net';
import { promisify } from 'node:util';
import type { Settings } from '../design.ts';

const settings: Settings = JSON.parse(fs.readFileSync('settings.json', 'utf8'));

const folder = process.argv[2]!;
fs.mkdirSync(`${folder}/work`, { recursive: true });
const folderFd = fs.openSync(folder, 'r');
if (settings.spelling !== 'absolute') process.chdir(folder);

const values = new Map<string, string>();
const pending = { writes: 0, bytes: 0 };
let logFd = -1;
let lastRecord = '';
let serving = false;

// Files

const asynchronous = {
  open: promisify(fs.open),
  writeFile: promisify(fs.writeFile),
  fsync: promisify(fs.fsync),
  fdatasync: promisify(fs.fdatasync),
  ftruncate: promisify(fs.ftruncate),
  rename: promisify(fs.rename),
  unlink: promisify(fs.unlink),
};
const synchronous = {
  open: fs.openSync,
  writeFile: fs.writeFileSync,
  fsync: fs.fsyncSync,
  fdatasync: fs.fdatasyncSync,
  ftruncate: fs.ftruncateSync,
  rename: fs.renameSync,
  unlink: fs.unlinkSync,
};
const io = settings.inBackground ? asynchronous : synchronous;

const prefixes = { absolute: `${folder}/`, dot: './', 'dot-dot': 'work/../', relative: '', 'dir-fd': '' };
const path = (name: string): string => prefixes[settings.spelling] + name;
const linesOf = (text: string): string[] => text.split('\n').filter(Boolean);

export const exists = (name: string): boolean => fs.existsSync(path(name));
export const readText = (name: string): string => fs.readFileSync(path(name), 'latin1');
export const readLines = (name: string): string[] => linesOf(readText(name));
export const listTemporaries = (): string[] => fs.readdirSync(folder).filter((name) => name.endsWith('.tmp'));

export function listFiles(series: string): string[] {
  const names = fs.readdirSync(folder).sort();
  return names.filter((name) => name.replace(/\d+/, '#') === series);
}

export function nextName(series: string): string {
  const number = 1 + Number(listFiles(series).at(-1)?.replace(/\D/g, '') ?? 0);
  const earliest = settings.numbering === 'timestamps' ? Date.now() : 0;
  return series.replace('#', String(Math.max(number, earliest)).padStart(6, '0'));
}

export const temporaryName = (name: string): string =>
  settings.temporaries === 'fixed' ? `${name}.tmp` : `${name}.${randomBytes(4).toString('hex')}.tmp`;

export async function writeFile(name: string, text: string, isSynced = false): Promise<void> {
  const fd = await io.open(path(name), 'w');
  await io.writeFile(fd, text);
  if (isSynced) await io.fsync(fd);
  fs.closeSync(fd);
}

export const writeSynced = (name: string, text: string): Promise<void> => writeFile(name, text, true);

export async function syncFile(name: string): Promise<void> {
  const fd = await io.open(path(name), 'r+');
  await io.fsync(fd);
  fs.closeSync(fd);
}

export async function truncate(name: string, length: number): Promise<void> {
  const fd = await io.open(path(name), 'r+');
  await io.ftruncate(fd, length);
  await io.fsync(fd);
  fs.closeSync(fd);
}

export const syncFolder = async (): Promise<void> => io.fsync(folderFd);
export const rename = async (from: string, to: string): Promise<void> => io.rename(path(from), path(to));
export const remove = async (name: string): Promise<void> => io.unlink(path(name));

export async function openLog(name: string): Promise<void> {
  if (logFd >= 0) fs.closeSync(logFd);
  logFd = await io.open(path(name), 'a');
}

export async function appendLog(record: string): Promise<void> {
  lastRecord = record;
  await io.writeFile(logFd, record);
}

export async function syncLog(): Promise<void> {
  try {
    await io.fdatasync(logFd);
  } catch (error) {
    // A record whose sync has failed stays readable, but never becomes durable.
    fs.ftruncateSync(logFd, fs.fstatSync(logFd).size - lastRecord.length);
    throw error;
  }
}

// Records

export const intactPart = (text: string): string => /^(?:\w+ \w+\n)*/.exec(text)![0];

const parse = (text: string): Map<string, string> =>
  new Map(linesOf(intactPart(text)).map((line) => line.split(' ') as [string, string]));

const serialize = (records: Map<string, string>): string =>
  [...records].map(([key, value]) => `${key} ${value}\n`).join('');

export function apply(text: string): void {
  for (const [key, value] of parse(text)) values.set(key, value);
}

export const dump = (): string => `${serialize(values)}END\n`;
export const isComplete = (table: string): boolean => table === `${intactPart(table)}END\n`;
export const latestRecords = (names: string[]): string =>
  serialize(parse(names.map(readText).map(intactPart).join('')));
export const keysIn = (text: string): string[] => [...parse(text).keys()];
export const keyList = (): string => [...values.keys()].map((key) => `${key}\n`).join('');
export const recordOf = (key: string): string => `${key} ${values.get(key)}\n`;

// Lists

export const size = (text: string): number => text.length;
export const count = (names: string[]): number => names.length;
export const last = (names: string[]): string => names.at(-1)!;
export const allButLast = (names: string[]): string[] => names.slice(0, -1);
export const newestFirst = (names: string[]): string[] => names.toReversed();
export const contains = (names: string[], name: string): boolean => names.includes(name);

// The server

export function note(message: string): void {
  if (settings.logs) console.log(message);
}

export function fail(reason: unknown): never {
  console.error(`fatal: ${reason}`);
  process.exit(1);
}

export const isServing = (): boolean => serving;
export const isDue = (): boolean => settings.unit !== 'seconds' && pending[settings.unit] >= settings.every;

let lastTurn = Promise.resolve();
let unlockWorker = (): void => {};

/** Resolves with the function that unlocks. */
function lock(): Promise<() => void> {
  return new Promise((acquired) => {
    lastTurn = lastTurn.then(() => new Promise<void>((unlock) => acquired(unlock)));
  });
}

export const allowWrites = (): void => unlockWorker();

type Routine = () => Promise<void>;
type Put = (key: string, value: string) => Promise<void>;

export function serve(openStore: Routine, store: (record: string) => Promise<void>, maintain: Routine): void {
  let isWorking = false;

  function runMaintenance(): Promise<void> {
    pending.writes = pending.bytes = 0;
    return maintain();
  }

  async function workInBackground(): Promise<void> {
    if (isWorking) return;
    isWorking = true;
    unlockWorker = await lock();
    if (pending.writes > 0) await runMaintenance();
    allowWrites();
    isWorking = false;
  }

  async function put(key: string, value: string): Promise<void> {
    const unlock = await lock();
    values.set(key, value);
    pending.writes++;
    pending.bytes += recordOf(key).length;
    await store(recordOf(key));
    if (isDue() && settings.inBackground) workInBackground().catch(fail);
    else if (isDue()) await runMaintenance();
    unlock();
  }

  async function start(): Promise<void> {
    await openStore();
    if (settings.maintainsAtStart) await runMaintenance();
    serving = true;
    if (settings.unit === 'seconds') setInterval(() => void workInBackground().catch(fail), 1000 * settings.every);
    (settings.protocol === 'http' ? httpServer : lineServer)(put).listen(settings.port, () => note('ready'));
  }

  start().catch(fail);
}

async function get(key: string): Promise<string | undefined> {
  const unlock = await lock();
  const value = values.get(key);
  unlock();
  return value;
}

function lineServer(put: Put): Server {
  async function answer([verb, key = '', value = '']: string[]): Promise<string> {
    if (verb === 'GET') return (await get(key)) ?? 'NOT_FOUND';
    await put(key, value);
    return 'OK';
  }
  return createServer({ allowHalfOpen: true }, (socket) => {
    let line = '';
    socket.on('error', () => socket.destroy());
    socket.on('data', (data) => {
      line += data;
      if (line.endsWith('\n')) answer(line.trim().split(' ')).then((reply) => socket.end(`${reply}\n`), fail);
    });
  });
}

function httpServer(put: Put): Server {
  return createHttpServer((request, response) => {
    const key = request.url!.slice('/kv/'.length);
    let body = '';
    function reply(text: string | undefined): void {
      response.statusCode = text === undefined ? 404 : 200;
      response.end(text ?? 'not found');
    }
    request.on('data', (data) => {
      body += data;
    });
    request.on('end', () => {
      (request.method === 'PUT' ? put(key, body).then(() => 'OK') : get(key)).then(reply, fail);
    });
  });
}
