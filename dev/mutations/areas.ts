/** The code that decides verdicts and confirms causes. The checkers of histories are compared with independent methods instead. */

export interface Area {
  readonly sources: readonly string[];
  /** Filters for the quick test files that run those sources, rather than their build. */
  readonly tests: readonly string[];
}

const sourcesIn = (folder: string, ...names: readonly string[]): string[] =>
  names.map((name) => `${folder}/${name}.ts`);

const raceVerdicts: Area = {
  sources: [
    ...sourcesIn('races/serial', 'compare', 'learning', 'renaming'),
    ...sourcesIn('races/serial/allowances', 'attempt-counters', 'claims', 'job-runs', 'outside-calls', 'sessions'),
    ...sourcesIn('races/command', 'recheck'),
    ...sourcesIn('races/search', 'comparison', 'pair-check', 'serial-check', 'serial-runs'),
    ...sourcesIn('races/search/jobs', 'bookkeeping', 'job-checks'),
    ...sourcesIn('races/model', 'verdict'),
  ],
  tests: ['races/serial/', 'races/command/', 'races/search/', 'races/model/'],
};

const runVerdicts: Area = {
  sources: [
    ...sourcesIn('harness/results', 'node-exits', 'run-checkers', 'scenario-errors', 'skipped-checks'),
    ...sourcesIn('harness/scenarios', 'scenario-result'),
  ],
  tests: ['engine/commands', 'harness/results/', 'harness/run/', 'harness/scenarios/', 'workloads/nothing-tested'],
};

const causes: Area = {
  sources: [
    ...sourcesIn('engine/runs/causes', 'cluster-cause'),
    ...sourcesIn('explore/causes', 'cause-search', 'crash-window-search', 'unsynced-writes-search'),
    ...sourcesIn('races/search', 'race-cause', 'jobs/repetition-cause'),
    ...sourcesIn('application/causes', 'conflict', 'conflict-cause', 'fault-cause'),
    ...sourcesIn('harness/explanations', 'crash-window'),
  ],
  tests: ['cause', 'experiments', '.recorded.'],
};

export const areas: readonly Area[] = [raceVerdicts, runVerdicts, causes];
