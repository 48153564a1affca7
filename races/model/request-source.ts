/** The origins of the requests that `races` uses. A search may combine several. */

import type { LeftOut, Omission } from './harvest/harvest.ts';
import type { ServerAdjustments } from './harvest/suite-server.ts';

/** A source is a part of each trial, so it names large data instead of containing it. */
export type RequestSource =
  | { readonly kind: 'scenario'; readonly name: string }
  | { readonly kind: 'command' }
  | HarSource
  | HarvestSource;

export interface HarvestSource {
  readonly kind: 'harvest';
  readonly folder: string;
  /** Simulated clocks start at this wall time, so that the sessions and tokens of the cases are still valid. */
  readonly endedAtMs: number;
  /** The number of routes that write, and those of them that have no case. */
  readonly routes: number;
  readonly omitted: Readonly<Record<string, Omission>>;
  readonly leftOut?: Readonly<Record<string, LeftOut>>;
  readonly adjustments?: ServerAdjustments;
}

export interface HarSource {
  readonly kind: 'har';
  readonly file: string;
  /** Identifies the file's content, so that all workers replay the same requests. */
  readonly digest: string;
  /** The recorded origins of the application, each with its role. An empty role stands for the first one with clients. */
  readonly origins: Readonly<Record<string, string>>;
}

/** Returns a noun phrase such as `the scenario checkout`. */
export function describeSource(source: RequestSource): string {
  switch (source.kind) {
    case 'scenario':
      return `the scenario ${source.name}`;
    case 'command':
      return 'the test command';
    case 'harvest':
      return 'the harvested suite';
    case 'har':
      return `the recording ${source.file}`;
  }
}
