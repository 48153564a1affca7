/** `npm run bench -- NAME`: runs one benchmark, by default `commands`. */

import { benchCheckpoints } from './checkpoints.ts';
import { benchClusterSpeed } from './cluster-speed.ts';
import { benchCommands } from './commands.ts';
import { benchClusters, benchClusterTruth } from './generated-clusters/measure.ts';
import { benchStores, benchStoreTruth } from './generated-stores/measure.ts';
import { benchMechanisms } from './mechanisms.ts';
import { benchPrograms } from './programs.ts';
import { benchRaceScaling } from './race-scaling.ts';
import { benchRaces, benchRaceTruth } from './race-services/measure.ts';
import { benchRaceSpeed } from './race-speed.ts';
import { benchScaling } from './scaling.ts';
import { benchThroughput } from './throughput.ts';
import { benchViewer } from './viewer.ts';
import { benchWorkers } from './workers.ts';

const benches: Readonly<Record<string, (args: readonly string[]) => Promise<void>>> = {
  commands: benchCommands,
  scaling: benchScaling,
  programs: benchPrograms,
  throughput: benchThroughput,
  checkpoints: benchCheckpoints,
  'cluster-speed': benchClusterSpeed,
  clusters: benchClusters,
  'cluster-truth': benchClusterTruth,
  mechanisms: benchMechanisms,
  workers: benchWorkers,
  stores: benchStores,
  'store-truth': benchStoreTruth,
  viewer: benchViewer,
  races: benchRaces,
  'race-scaling': benchRaceScaling,
  'race-speed': benchRaceSpeed,
  'race-truth': benchRaceTruth,
};

const name = process.argv[2] ?? 'commands';
const bench = benches[name];
if (bench === undefined) {
  console.error(`expected a benchmark name (${Object.keys(benches).join(', ')}), got "${name}"`);
  process.exitCode = 254;
} else {
  await bench(process.argv.slice(3));
}
