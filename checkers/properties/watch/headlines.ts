/** The headlines of the findings on watches. */
export const headlines = {
  'revision-reused': { name: 'Two writes with one revision', at: 'all' },
  unexpected: { name: 'Watch event that no write explains', at: 'none' },
  duplicate: { name: 'Watch event delivered twice', at: 'none' },
  reordered: { name: 'Watch events out of order', at: 'none' },
  unrequested: { name: 'Watch event outside the requested range', at: 'none' },
  diverged: { name: 'Watchers saw different events', at: 'none' },
  skipped: { name: 'Watch skipped an event', at: 'none' },
  'split-revision': { name: 'Revision split across watch responses', at: 'none' },
  'wrong-progress': { name: 'Wrong watch progress notification', at: 'none' },
  'wrongly-compacted': { name: 'Watch cancelled without a reason', at: 'none' },
  'wrong-previous': { name: 'Watch event with a wrong previous value', at: 'none' },
} as const;
