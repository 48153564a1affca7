/** The planted bugs of a reference target. A node enables the one that its `config.bug` names. */
import type { Bug } from '../../node-contract/system.ts';

/** A bug whose `config` has the other settings that it changes. It has `bug: null` if those are the whole bug. */
export interface PlantedBug<Config> extends Omit<Bug<Config>, 'config'> {
  readonly config?: Partial<Omit<Config, 'bug'>> & { readonly bug?: null };
}

/** Completes the configuration of each bug with its name. */
export const toBugs = <Config>(planted: readonly PlantedBug<Config>[]): readonly Bug<Config>[] =>
  planted.map((bug) => ({ ...bug, config: { bug: bug.name, ...bug.config } as Partial<unknown> }));
