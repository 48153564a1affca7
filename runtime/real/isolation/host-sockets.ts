/** Finds the Unix sockets through which an isolated command could reach the servers of its machine. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { orUndefined } from '../../../harness/support/or-undefined.ts';

/** The kernel lists only the sockets of one network, so those that containers share are looked for in the usual folders. */
const usualFolders = ['/run', '/tmp', '/var/lib/mysql', '/cloudsql'];
const depthMax = 2;

/** Programs look up their user through these. */
const nameService = /\/(?:nscd|sss|userdb)\//;

function socketsIn(folder: string, depth: number): readonly string[] {
  const entries = orUndefined(() => readdirSync(folder, { withFileTypes: true })) ?? [];
  return entries.flatMap((entry) => {
    if (entry.isSocket()) return join(folder, entry.name);
    return entry.isDirectory() && depth < depthMax ? socketsIn(join(folder, entry.name), depth + 1) : [];
  });
}

export function hostSockets(): readonly string[] {
  const listed = [...readFileSync('/proc/net/unix', 'utf8').matchAll(/ (\/.*)$/gm)].map(([, path]) => path!);
  const named = process.env.PGHOST?.startsWith('/') ? [process.env.PGHOST] : [];
  const found = [...usualFolders, ...named].flatMap((folder) => socketsIn(folder, 1));
  return [...new Set([...listed, ...found])].filter((path) => !nameService.test(path));
}
