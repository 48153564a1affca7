import { promisify } from 'node:util';
import lockfile from 'lockfile';
import { lockedSet } from './locked.mjs';
import { serve } from './serve.mjs';

async function lock(file) {
  await promisify(lockfile.lock)(`${file}.lock`, { stale: 5000, wait: 8000 });
  return () => promisify(lockfile.unlock)(`${file}.lock`);
}

serve(lockedSet(lock));
