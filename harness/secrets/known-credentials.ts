/**
 * The credentials that have been seen in an application's traffic. Each run has other ones, so they depend on what the thread
 * has run before. Unlike the secrets of the environment, they are therefore masked only in output, and never in a site or a name
 * that a run uses.
 */

import { orUndefined } from '../support/or-undefined.ts';
import { sharedByBundles } from './shared-state.ts';
import { ValueMask } from './value-mask.ts';

/** A value is forgotten once this many others, or up to twice as many, have been registered after it. */
const generationSize = 200_000;

const known = sharedByBundles('credentials', () => ({ recent: new ValueMask(), older: new ValueMask() }));

/** Masks the values in output from now on, even if they are escaped for JSON, SQL, a URL, or a form. */
export function registerCredentials(values: Iterable<string> = []): void {
  if (known.recent.size > generationSize) [known.older, known.recent] = [known.recent, new ValueMask()];
  addSpellings(known.recent, values);
}

export function addSpellings(mask: ValueMask, values: Iterable<string>): void {
  for (const value of values) {
    mask.add(value);
    if (/^[\w.-]*$/.test(value)) continue;
    const spellings = [
      JSON.stringify(value).slice(1, -1),
      value.replaceAll("'", "''"),
      orUndefined(() => encodeURIComponent(value)) ?? value,
      String(new URLSearchParams({ '': value })).slice(1),
    ];
    for (const spelling of spellings) mask.add(spelling);
  }
}

export const knowsCredentials = (): boolean => known.recent.size + known.older.size > 0;

export const maskKnownCredentials = (text: string): string => known.older.mask(known.recent.mask(text));
