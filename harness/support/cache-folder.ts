import { homedir } from 'node:os';
import { join } from 'node:path';

/** Returns the folder in which ftest caches one kind of result for this user. */
export const cacheFolder = (kind: string): string =>
  join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'ftest', kind);
