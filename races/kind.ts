/** Connects the stored searches and the finding files of `races` to the commands that all searches share. */

import { loadSqlParser } from '../application/sql/sql-parser.ts';
import type { FindingKind, SearchKind } from '../engine/searches/search-kind.ts';
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { isRecord } from '../reports/explain/field-text.ts';
import { renderRacesJunit } from './report/races-junit.ts';
import type { StoredRaces } from './report/stored-races.ts';

export const racesKind: SearchKind<StoredRaces> & FindingKind = {
  isResults: ({ counts }) => isRecord(counts),

  summaryOf: ({ results: { target, runtime, findings, counts } }) => ({
    target,
    workload: 'races',
    runtime,
    measures: { Findings: findings.length, 'Tested pairs': counts.pairsTested },
  }),

  async renderPage(search, { source }) {
    const [{ renderRacesPage }] = await Promise.all([import('./report/races-page.ts'), loadSqlParser()]);
    return renderRacesPage(source ? search : { ...search, excerpts: {} });
  },

  renderJunit: ({ results }) => renderRacesJunit(results),

  checkReplay({ files, allFiles, options: { runtime, programDir } }) {
    if (runtime !== undefined && (files.length === 0 || files.length < allFiles))
      throw BadInput.conflict('--runtime applies only to findings of races: remove it, or replay only such files');
    if (programDir !== undefined)
      throw BadInput.conflict('--program-dir does not apply to findings of races: remove it');
  },

  async withReplays({ options, parts, session }, work) {
    const { replayRace } = await import('./command/replay-race.ts');
    return work((file) => replayRace(file, options, parts, session));
  },
};
