/** `ftest serve`: serves a store to the local browser until Ctrl-C. */

import { once } from 'node:events';
import { existsSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import type { Options } from '../../engine/options/table.ts';
import { openSearch } from '../../engine/searches/stored-search.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { createStoreServer } from '../../reports/server/store-server.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { onInterrupt } from '../terminal/interrupt.ts';

export async function serveCommand({ store, port }: Options<'serve'>): Promise<ExitCode> {
  if (!existsSync(store)) throw BadInput.fileAccess(`${store} does not exist: select a store with --store`);
  const server = createStoreServer(store, openSearch);
  const interrupt = onInterrupt(() => {});
  try {
    server.listen(port, '127.0.0.1');
    await once(server, 'listening').catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EADDRINUSE' && error.code !== 'EACCES') throw error;
      throw BadInput.unavailable(
        `cannot listen on port ${port} (${error.code}): choose another with --port, or use 0 for a free one`,
      );
    });
    process.stdout.write(`http://127.0.0.1:${(server.address() as AddressInfo).port}/\n`);
    process.stderr.write(`serving ${store} to this machine only; press Ctrl-C to stop\n`);
    if (!interrupt.signal.aborted) await once(interrupt.signal, 'abort');
    return exitCodes.valid;
  } finally {
    interrupt.release();
    server.close();
    server.closeAllConnections();
  }
}
