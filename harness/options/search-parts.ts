/** The parts of a search of simulated programs that `--without` can turn off. */
export const searchParts = [
  'aiming',
  'situations',
  'crash-points',
  'episodes',
  'walks',
  'code-stalls',
  'novel-runs',
  'subsets',
  'checks',
  'failpoints',
  'stall',
  'call-error',
  'slow-connection',
  'stop',
  'function-coverage',
] as const;

export type SearchPart = (typeof searchParts)[number];
