/** The command that `explore` suggests after a search without a finding. */

import { commandLine } from '../parsing/command-line.ts';

const factor = 10;
const minutesMax = 24 * 60;
const replacedFlag = /^--(for|rounds|seed)(=|$)/;

/** Returns the command with a longer time limit, and without its seed, which would repeat the same runs first. */
export function longerSearchOf(args: readonly string[], searchedMs: number): string {
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  const isValue = (index: number): boolean => replacedFlag.exec(args[index - 1] ?? '')?.[2] === '';
  const kept = args.slice(0, end).filter((word, index) => !replacedFlag.test(word) && !isValue(index));
  const minutes = Math.min(minutesMax, factor * Math.max(1, Math.round(searchedMs / 60_000)));
  return commandLine([...kept, '--for', `${minutes}m`, ...args.slice(end)]);
}
