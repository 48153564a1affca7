/** The bugs of npm libraries, which the track record lists and `npm run bugs` searches for. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { root } from '../bench/measured.ts';
import { npm, type Release } from './releases.ts';

/** An entry of bugs.yaml, whose header describes the fields. */
export interface LibraryBug {
  readonly name: string;
  readonly scenario?: string;
  readonly keepGoing?: boolean;
  readonly report?: string;
  readonly affected: string;
  readonly fixed?: string;
  readonly symptom?: string;
  readonly hint?: string;
}

export const librariesFolder = join(root, 'dev/bench/testdata/libraries');
export const libraryBugs: readonly LibraryBug[] = parse(readFileSync(join(librariesFolder, 'bugs.yaml'), 'utf8'));

/** Returns the affected release, or another version of the library with the same additional packages. */
export function releaseOf({ affected }: LibraryBug, otherVersion?: string): Release {
  const [, name = '', affectedVersion = '', others] = /^(.+?)@(\S+)(.*)$/.exec(affected)!;
  const version = otherVersion ?? affectedVersion;
  return { ...npm(name, version + others), version };
}
