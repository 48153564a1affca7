/** A stored search that has every part of the report. */

import { initialProgress } from '../../../../explore/runs/progress.ts';
import type { ExploreFinding, ExploreResults } from '../../explore-results.ts';
import type { StoredExploration } from '../stored-exploration.ts';

export const sampleFinding = (text = 'lost (1)'): ExploreFinding => ({
  violation: { checker: 'durable', kind: 'lost', reason: text, isVisible: true },
  foundAfterS: 2,
  reproduce: `ftest kv --seed 2 ${text}`,
  schedule: 'store/schedules/kv-durable-2.yaml',
  shrunk: { store: 'store/kv-set-kill/1-2', reproduce: 'ftest kv --seed 3' } as ExploreFinding['shrunk'],
});

/** @param text is put wherever a user's text can appear */
export const sampleExploration = (changes: Partial<ExploreResults> = {}, text = 'sample'): StoredExploration => ({
  results: {
    valid: true,
    target: `kv ${text}`,
    seed: 1,
    runs: 40,
    unknown: 1,
    workloads: [text],
    nodeCounts: [3],
    progress: { ...initialProgress, longRuns: 40, unknown: 1, simulatedMs: 600_000, faults: { kill: 9 } },
    strategies: [{ strategy: 'random', runs: 40, newFeatures: 7, aimedFaults: 0 }],
    unreached: [text],
    unreachedCode: [{ file: `/${text}.js`, lines: 10, unreachedLines: 2, ranges: [[3, 4]] }],
    sites: [{ site: `write ${text}`, faults: [] }],
    situations: [
      { situation: `operation ${text}`, isReached: true, sites: 2, crashedSites: 1 },
      { situation: 'election', isReached: false, sites: 0, crashedSites: 0, lacks: 'failover' },
    ],
    untriedSituations: [{ situation: 'overlapping outages', needs: ['--nodes 5'] }],
    doubts: [{ kind: 'unknown', checker: 'recovery', reason: text, reproduce: `ftest kv ${text}` }],
    gaps: [
      {
        code: 'unexpected-read',
        subjects: ['n1'],
        reason: 'a read had an unknown reply',
        remedy: 'Add "refusal: TEXT" to the cluster file.',
        count: 2,
        example: text,
        reproduce: 'ftest kv --seed 4',
      },
    ],
    warnings: [text],
    skippedWorkloads: [{ workload: 'set', reason: text }],
    findings: [],
    interrupted: false,
    ...changes,
  },
  startedAt: '2027-01-04T12:00:00.000Z',
  runtime: 'sim',
  coveragePoints: { [text]: text },
  timeline: [
    { afterS: 1, coverageFeatures: 4, lines: 6 },
    { afterS: 3, coverageFeatures: 7, lines: 8 },
  ],
  commandLine: `ftest explore ${text}`,
  versions: { ftest: '0.6.0' },
});
