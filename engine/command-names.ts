const commands = [
  'test',
  'explore',
  'races',
  'record',
  'worker',
  'shrink',
  'check',
  'replay',
  'merge',
  'report',
  'open',
  'playground',
  'serve',
  'scorecard',
  'list',
  'init',
  'doctor',
  'clean',
  'help',
] as const;

/** The command names. Any other first argument is a target. */
export const commandNames: readonly string[] = commands;

/** The commands that have options. `bin` is `test` with `--bin`. */
export type CommandName = Exclude<(typeof commands)[number], 'help'> | 'bin';

/** The kinds of entry that `ftest list` shows, by their field names in `--json`. */
export const listKinds = ['targets', 'workloads', 'nemeses', 'guarantees', 'bugs', 'coveragePoints', 'models'] as const;
export type ListKind = (typeof listKinds)[number];
