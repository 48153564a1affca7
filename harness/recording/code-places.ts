/** The places inside a native program at which the simulator can stall a thread. */

/** A line of a function. */
export interface SourceFrame {
  readonly function: string;
  /** Relative to the working folder if the file is below it. Both are absent if the program has no debug information. */
  readonly file?: string;
  readonly line?: number;
}

/** One or more instructions that belong to the same operation in the source. */
export interface CodePlace extends SourceFrame {
  /** Such as `at its entry`, `before a channel send`, or `after pthread_mutex_unlock`. */
  readonly position: string;
}

export const entryPosition = 'at its entry';

/** The first word of a `stall` whose place is in the code, as opposed to a system call. */
export const codePrefix = 'code ';

export const describeFrame = ({ function: name, file, line }: SourceFrame): string =>
  file === undefined ? name : `${name} (${file}:${line})`;

/** Returns a name such as `bank.(*Account).Withdraw (account.go:31) before sync.(*Mutex).Lock`, which identifies the place in one build. */
export const placeNameOf = (place: CodePlace): string => `${describeFrame(place)} ${place.position}`;

/** A place that a run has reached. */
export interface ReachedPlace {
  readonly place: CodePlace;
  /** The simulated times of its first visits. */
  readonly timesNs: readonly number[];
}

/** The places that a run has reached. */
export interface PlaceCensus {
  readonly places: readonly ReachedPlace[];
  /** The reason for each executable that has no places, by its path. */
  readonly withoutPlaces: Readonly<Record<string, string>>;
}
