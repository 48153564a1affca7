/** Chooses a set of stores at random. */

import { type Random, randomStream } from '../../../harness/support/random.ts';
import { type Bug, type BugName, bugNames, bugs, cyclesOf, phases } from './bugs.ts';
import { type Design, type Feature, recordBytes, type Settings } from './design.ts';

/** The stores take the phases in turn, and the bugs of each phase in an order that the seed chooses. */
export function generateDesigns(seed: number, count: number): readonly Design[] {
  const order = randomStream(seed, 'store bugs').shuffle(bugNames);
  return Array.from({ length: count }, (_, index) => {
    const ofPhase = order.filter((name) => bugs[name].phase === phases[index % phases.length]);
    const bug = ofPhase[Math.floor(index / phases.length) % ofPhase.length]!;
    return chooseDesign(`${seed}-${index + 1}`, bug, randomStream(seed, `store ${index}`));
  });
}

function chooseDesign(id: string, name: BugName, random: Random): Design {
  const bug = bugs[name];
  const language = random.pick(['python', 'python', 'python', 'node', 'node', 'go'] as const);
  const mergeEvery = random.pick([3, 4, 4, 5, 8]);
  const settings = chooseSettings(bug, language, mergeEvery, random);
  const isSafeAtStart = settings.maintainsAtStart && bug.phase !== 'recovery' && random.chance(3, 4);
  const optional: Feature[] = ['checks-tables', 'rewrites-manifest'];
  if (name === 'merged-into-oldest') optional.push('copies-journal');
  return {
    id,
    language,
    layout: bug.layout,
    features: [...(bug.features ?? []), ...optional.filter(() => random.chance(1, 2))],
    files: {
      JOURNAL: random.pick(['journal', 'wal.log', 'appendonly.aof', 'current']),
      FROZEN: random.pick(['frozen', 'previous.log', 'flushing']),
      TABLE: random.pick(['table', 'data.db', 'dump.kv', 'state']),
      MANIFEST: random.pick(['MANIFEST', 'index', 'catalog.txt']),
      SEGMENT: random.pick(['#.log', 'segment-#.seg', 'log.#', 'changes_#.wal']),
      MERGED: random.pick(['#.sst', 'merged-#.dat', 'base.#']),
      SNAPSHOT: random.pick(['#.snap', 'snapshot.#', 'checkpoint-#.img']),
    },
    mergeEvery,
    settings,
    bug: name,
    unsafeWhen: bug.atStart ? 'starting' : isSafeAtStart ? 'serving' : 'always',
    isTwin: false,
  };
}

function chooseSettings(bug: Bug, language: Design['language'], mergeEvery: number, random: Random): Settings {
  const mayUseTimer = bug.settings?.inBackground !== false && bug.layout !== 'key-files';
  const unit = random.pick(['writes', 'writes', 'bytes', mayUseTimer ? 'seconds' : 'writes'] as const);
  const spellings = ['absolute', 'relative', 'dot', 'dot-dot'] as const;
  return {
    protocol: random.pick(['line', 'http'] as const),
    port: random.pick([4000, 5001, 7070, 8080]),
    spelling: random.pick(language === 'python' ? ([...spellings, 'dir-fd'] as const) : spellings),
    numbering: random.pick(['counter', 'counter', 'timestamps'] as const),
    temporaries: random.pick(['fixed', 'random'] as const),
    unit,
    every: chooseThreshold(bug, unit, mergeEvery, random),
    inBackground: unit === 'seconds' || random.chance(1, 3),
    maintainsAtStart: bug.atStart !== undefined || random.chance(2, 5),
    logs: random.chance(1, 2),
    ...bug.settings,
  };
}

/** The crashes of a bug need at most 4,000 writes or 64 seconds in total. */
function chooseThreshold(bug: Bug, unit: Settings['unit'], mergeEvery: number, random: Random): number {
  const cycles = bug.crashes.reduce((sum, crash) => sum + cyclesOf(crash, mergeEvery), 0);
  const upTo = (total: number, choices: readonly number[]): number =>
    random.pick(choices.filter((choice) => choice * cycles <= total));
  if (unit === 'seconds') return upTo(64, [2, 5, 10, 15, 30, 60]);
  // A checkpoint of key files blocks the store for one sync per key.
  const writesMax = bug.writesMax ?? (bug.layout === 'key-files' ? 300 : 4000);
  if (unit === 'bytes') return upTo(writesMax * recordBytes, [512, 1024, 4096, 8192, 16_384, 32_768]);
  return upTo(writesMax, [20, 50, 100, 200, 256, 500, 1000, 2000, 3000]);
}

/** Returns the main choices of a design, as words. */
export function traitsOf({ bug, language, layout, settings, unsafeWhen, isTwin }: Design): readonly string[] {
  return [
    isTwin ? 'twin' : 'bug',
    bugs[bug].phase,
    bug,
    language,
    layout,
    settings.protocol,
    settings.spelling,
    `${settings.every}-${settings.unit}`,
    settings.inBackground ? 'background' : 'inline',
    ...(settings.maintainsAtStart ? ['also-at-start'] : []),
    ...(unsafeWhen === 'always' ? [] : [`unsafe-when-${unsafeWhen}`]),
    settings.logs ? 'logs' : 'silent',
  ];
}
