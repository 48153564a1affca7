/** Selects the test commands of one run of a stack. */
import type { CommandKind, TestCommand } from '../generators/generator.ts';

/** The time limit of a `first_`, `eventually_`, or `finally_` command. */
export const soloTimeoutMs = 600_000;

export const isDriver = ({ kind }: TestCommand): boolean => kind.endsWith('_driver');
export const isLoadCommand = (command: TestCommand): boolean => isDriver(command) || command.kind === 'anytime';
export const isFinalCommand = ({ kind }: TestCommand): boolean => kind === 'finally' || kind === 'eventually';

/** The commands of one run. */
export interface Selection {
  readonly template: string | undefined;
  readonly first: TestCommand | undefined;
  /** One singleton driver, or all parallel and serial drivers. */
  readonly drivers: readonly TestCommand[];
  readonly anytime: readonly TestCommand[];
  /** Either all `finally_` or all `eventually_` commands. */
  readonly last: readonly TestCommand[];
  /** The `eventually_` commands, which end the run if the `finally_` commands may not. */
  readonly fallback: readonly TestCommand[];
}

/**
 * Selects a template and its alternatives. The seed is read as a mixed-radix number, so that successive seeds try all.
 *
 * @param isNeeded only a template with such a command is selected
 */
export function selectCommands(all: readonly TestCommand[], seed: number, isNeeded = isLoadCommand): Selection {
  let remainingSeed = seed;
  const choose = <Item>(items: readonly Item[]): Item | undefined => {
    const item = items[remainingSeed % items.length];
    remainingSeed = Math.floor(remainingSeed / Math.max(1, items.length));
    return item;
  };
  const template = choose([...new Set(all.filter(isNeeded).map((command) => command.template))].sort());
  const ofKind = (...kinds: readonly (CommandKind | undefined)[]): readonly TestCommand[] =>
    all.filter((command) => command.template === template && kinds.includes(command.kind));
  const last = ofKind(choose(ofKind('finally', 'eventually'))?.kind);
  const repeated = ofKind('parallel_driver', 'serial_driver');
  const drivers = choose([
    ...(repeated.length > 0 ? [repeated] : []),
    ...ofKind('singleton_driver').map((one) => [one]),
  ]);
  const first = choose(ofKind('first'));
  return { template, first, drivers: drivers ?? [], anytime: ofKind('anytime'), last, fallback: ofKind('eventually') };
}

/**
 * Drops the copies of commands in nodes that do not run, such as a finished job with the same image. A command without
 * any other copy is kept, so that its failure to start is reported.
 */
export const onRunningNodes = (
  commands: readonly TestCommand[],
  isRunning: (node: string) => boolean,
): readonly TestCommand[] =>
  commands.filter(
    ({ name, node }) => isRunning(node) || !commands.some((other) => other.name === name && isRunning(other.node)),
  );
