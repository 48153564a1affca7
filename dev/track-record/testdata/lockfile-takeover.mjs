// Lets two waiters take over a stale lock, with one slow `stat`, and exits with 1 if both get the lock.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import lockfile from 'lockfile';

const { stat } = fs;
fs.stat = (path, callback) => setTimeout(stat, path.endsWith('.STALE') ? 100 : 0, path, callback);

const dir = fs.mkdtempSync(join(tmpdir(), 'lockfile-'));
const path = join(dir, 'lock');
fs.writeFileSync(path, '');
await sleep(2100);
const waiters = await Promise.allSettled([1, 2].map(() => promisify(lockfile.lock)(path, { stale: 2000 })));
const holders = waiters.filter(({ status }) => status === 'fulfilled').length;
fs.rmSync(dir, { recursive: true });
console.log(`${holders} of 2 waiters hold the lock`);
process.exit(holders === 1 ? 0 : 1);
