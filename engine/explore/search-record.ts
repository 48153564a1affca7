/** Records the rounds of a search, and stores its reports. */

import { join } from 'node:path';
import type { Exploration } from '../../explore/exploration.ts';
import type { Job } from '../../explore/runs/job.ts';
import { withOutputMasked } from '../../harness/secrets/secrets.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import { createUnlinkedFolder, type FolderName, makeLatest } from '../../reports/store/store.ts';
import type { Session } from '../progress.ts';
import { searchKinds } from '../search-kinds.ts';
import { storeSearch } from '../searches/stored-search.ts';
import type { PreparedTest } from '../spec/prepare-test.ts';
import { build, version } from '../version.ts';
import type { ExploreResults } from './explore-results.ts';
import type { CoverageSample, StoredExploration } from './report/stored-exploration.ts';

/** Beyond this, every other sample is dropped. */
const samplesMax = 400;

/** Names the folder of a search that starts now. Its runs are stored first, and link to it. */
export const searchFolderOf = ({ target, seed }: TestSpec): FolderName => ({
  series: `${target}-explore`,
  startedAt: new Date().toISOString(),
  seed,
});

export class SearchRecord {
  readonly #prepared: PreparedTest<'explore'>;
  readonly #folder: FolderName;
  readonly #beganMs = performance.now();
  readonly #workloads = new Set<string>();
  readonly #nodeCounts = new Set<number>();
  #timeline: CoverageSample[] = [];
  #rounds = 0;
  #roundsPerSample = 1;

  constructor(prepared: PreparedTest<'explore'>, folder: FolderName) {
    this.#prepared = prepared;
    this.#folder = folder;
  }

  addRound({ progress, unreachedCode }: Exploration, finished: readonly Job[]): void {
    for (const { spec } of finished) {
      this.#workloads.add(spec.workload);
      this.#nodeCounts.add(nodeIdsOf(spec).length);
    }
    // The last sample is provisional until the next one is due, so that the timeline always ends with the latest round.
    if (this.#rounds++ % this.#roundsPerSample !== 0) this.#timeline.pop();
    this.#timeline.push({
      afterS: Math.round((performance.now() - this.#beganMs) / 10) / 100,
      coverageFeatures: progress.coverageFeatures,
      lines: unreachedCode.reduce((sum, { lines, unreachedLines }) => sum + lines - unreachedLines, 0),
    });
    if (this.#timeline.length < samplesMax) return;
    this.#timeline = this.#timeline.filter((_, index) => index % 2 === 1);
    this.#roundsPerSample *= 2;
  }

  get tested(): Pick<ExploreResults, 'workloads' | 'nodeCounts'> {
    return { workloads: [...this.#workloads].sort(), nodeCounts: [...this.#nodeCounts].sort((a, b) => a - b) };
  }

  /** Returns the results with the paths of their reports. If these cannot be written, it warns and returns the results unchanged. */
  async store(given: ExploreResults, { emit, commandLine }: Session): Promise<ExploreResults> {
    const { spec, options, test } = this.#prepared;
    try {
      const path = createUnlinkedFolder(options.store, this.#folder);
      const results = { ...given, path, ...(options.report && { report: join(path, 'index.html') }) };
      const search: StoredExploration = {
        results,
        startedAt: this.#folder.startedAt,
        runtime: spec.runtime,
        coveragePoints: test.system.kind === 'state-machine' ? test.system.coveragePoints : {},
        timeline: this.#timeline,
        commandLine,
        versions: { ftest: version, build },
      };
      const files = { report: options.report, junit: options.junit };
      await storeSearch(searchKinds.explore, path, withOutputMasked(search), files);
      // `replay`, `shrink`, and `check` need a run.
      const hasStoredRun = given.findings.length > 0 || given.abortedRuns || given.nearMisses;
      if (!hasStoredRun) makeLatest(options.store, path);
      return results;
    } catch (error) {
      emit({ type: 'warning', message: `cannot store the report of the search: ${(error as Error).message}` });
      return given;
    }
  }
}
