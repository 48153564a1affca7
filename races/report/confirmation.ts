import type { RaceResults } from '../model/verdict.ts';

export interface Confirmation {
  readonly flag: string;
  readonly means: string;
}

/** Returns the way to repeat the findings of a simulated search outside the simulator, if there is one. */
export function confirmationOf({ runtime, runsInDocker, runsAsProcesses }: RaceResults): Confirmation | undefined {
  if (runtime !== 'sim') return undefined;
  if (runsInDocker) return { flag: '--runtime docker', means: 'real containers' };
  return runsAsProcesses === false ? undefined : { flag: '--runtime process', means: 'real processes' };
}
