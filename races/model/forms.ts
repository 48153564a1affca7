/** The ways in which requests and jobs are tested, and the words for each. */

import type { RaceForm } from './results.ts';

interface Form {
  /** The number of names in `requests`. */
  readonly participants: 1 | 2;
  /** Whether the two run at the same time. */
  readonly isConcurrent: boolean;
  /** The words after the first name in a list. */
  ending(second: string | undefined): string;
  /** The phrase that introduces the run with which it is compared. */
  readonly contrast: string;
  /** The heading of its own run in a table. */
  readonly runName: string;
}

const concurrent = {
  participants: 2,
  isConcurrent: true,
  contrast: 'one after the other',
  runName: 'Concurrent',
} as const;
const single = { participants: 1, isConcurrent: false } as const;
const repeated = { participants: 2, contrast: 'with one delivery', runName: 'Delivered twice' } as const;

export const forms: Readonly<Record<RaceForm, Form>> = {
  twice: { ...concurrent, ending: () => 'twice' },
  pair: { ...concurrent, ending: (second) => `and ${second}` },
  job: { ...single, ending: () => 'and its background job', contrast: 'without the delay', runName: 'Concurrent' },
  crash: { ...single, ending: () => 'with a crash', contrast: 'without the crash', runName: 'With the crash' },
  'lost-response': {
    ...single,
    ending: () => 'with a lost response',
    contrast: 'without the loss',
    runName: 'With the loss',
  },
  pause: { ...single, ending: () => 'with a long pause', contrast: 'without the pause', runName: 'With the pause' },
  webhook: { ...repeated, isConcurrent: true, ending: () => 'delivered twice' },
  'late-webhook': { ...repeated, isConcurrent: false, ending: (second) => `delivered again after ${second}` },
};

export const formNames = Object.keys(forms) as RaceForm[];
