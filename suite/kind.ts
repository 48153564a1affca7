/** Connects the stored searches and the finding files of suites to the commands that all searches share. */

import { existsSync } from 'node:fs';
import type { FindingKind, SearchKind } from '../engine/searches/search-kind.ts';
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import type { StoredSuite } from './model/results.ts';
import { renderSuiteJunit } from './report/suite-junit.ts';

export const suiteKind: SearchKind<StoredSuite> & FindingKind = {
  isResults: ({ tests }) => Array.isArray(tests),

  summaryOf: ({ results: { suite, tests, runs } }) => ({
    target: suite,
    workload: 'suite',
    runtime: 'sim',
    measures: { Findings: tests.flatMap(({ findings }) => findings).length, Tests: tests.length, Runs: runs },
  }),

  renderPage: async (search) => (await import('./report/suite-page.ts')).renderSuitePage(search),

  renderJunit: ({ results }) => renderSuiteJunit(results),

  checkReplay({ path, files, options: { programDir } }) {
    if (files.length === 0)
      throw existsSync(path)
        ? BadInput.conflict(`${path} has no finding of a suite: specify such a file, or remove --suite`)
        : BadInput.notARun(`${path} does not exist; specify a finding's file, or a folder of such files`);
    if (programDir !== undefined)
      throw BadInput.conflict('--program-dir does not apply to findings of a suite: remove it');
  },

  withReplays: async (request, work) => (await import('./command/replay-failures.ts')).withSuiteReplays(request, work),
};
