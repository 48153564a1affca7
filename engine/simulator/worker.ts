/**
 * The entry point of the thread that simulates programs. Loading the simulator costs as much as several simulated seconds of a cluster, so
 * built-in targets use a script whose compiled code is cached. Objects must not cross between bundles, so a config file needs the library.
 */
import { fileURLToPath } from 'node:url';
import { workerData } from 'node:worker_threads';
import { loadScript } from '../../harness/support/cached-script.ts';
import { builtFile } from '../built-file.ts';
import type { WorkerSettings } from './messages.ts';

if ((workerData as WorkerSettings).usesScript) {
  const cache = { folder: fileURLToPath(builtFile('compiled')), name: 'simulator' };
  const script = loadScript<typeof import('./serve.ts')>(fileURLToPath(builtFile('engine/simulator.cjs')), cache);
  // A worker is terminated without notice, so it cannot wait until its end.
  script.exports.serve(script.save);
} else {
  (await import('./serve.ts')).serve();
}
