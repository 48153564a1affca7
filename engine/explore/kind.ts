/** Connects the stored searches of targets to the commands that all searches share. */

import { isRecord } from '../../reports/explain/field-text.ts';
import type { SearchKind } from '../searches/search-kind.ts';
import { renderExploreJunit } from './report/explore-junit.ts';
import type { StoredExploration } from './report/stored-exploration.ts';

export const exploreKind: SearchKind<StoredExploration> = {
  isResults: ({ progress, findings }) => isRecord(progress) && Array.isArray(findings),

  summaryOf: ({ results: { target, findings, runs, unknown }, runtime }) => ({
    target,
    workload: 'explore',
    runtime,
    measures: { Findings: findings.length, Runs: runs, 'Inconclusive runs': unknown },
  }),

  renderPage: async (search) => (await import('./report/explore-page.ts')).renderExplorePage(search),

  renderJunit: renderExploreJunit,
};
