/** Runs the temporary servers of a migration as processes of this machine. */

import { createInterface } from 'node:readline';
import type { ScratchServer } from '../../harness/systems/server-definition.ts';

/** A server that cannot start is not an error, because most migrations never connect to it. */
export async function withScratchServers(
  [first, ...rest]: readonly ScratchServer[],
  work: () => Promise<void>,
): Promise<void> {
  if (first === undefined) return work();
  // Simulator threads import this module too, and execa takes a tenth of a second to load.
  const { execa } = await import('execa');
  const [program = '', ...args] = first.command;
  const server = execa(program, args, { reject: false, stdin: 'ignore' });
  try {
    const ready = new Promise<void>((resolve) => {
      createInterface({ input: server.stdout }).on('line', (line) => first.readyLine.test(line) && resolve());
    });
    await Promise.race([ready, server]);
    await withScratchServers(rest, work);
  } finally {
    if (server.pid !== undefined) server.kill('SIGKILL');
    await server;
  }
}
