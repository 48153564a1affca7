/** The program that `races` tests: the services in designs.json, and their jobs. */

import { readFileSync } from 'node:fs';
import { createApplication, serviceOf } from './application.ts';
import { Connections } from './connections.ts';
import type { Design } from './service.ts';

const jobEveryMs = 20_000;

const designs: readonly Design[] = JSON.parse(readFileSync('designs.json', 'utf8'));
const connections = new Connections(designs[0]!.database, process.env.DATABASE_URL!);
for (const service of designs.filter(({ hasJob }) => hasJob).map(serviceOf)) {
  let tick = 0;
  setInterval(() => connections.use((connection) => service.job(tick++, connection)), jobEveryMs);
}
createApplication(designs, connections).listen(Number(process.env.PORT));
