/** Decides whether a finding that was kept as a test still occurs. */

import type { Validity } from '../../checkers/checker.ts';
import { displayList, plural } from '../../history/display.ts';
import { describePair, isJobName, withRowNamesOf } from '../model/names.ts';
import type { RaceFinding, RaceSearchResults, RaceSettings } from '../model/results.ts';
import { hasFullyPassed, isFailing, namesRequests } from '../model/verdict.ts';
import { isWithin } from '../serial/outcome.ts';
import { type AcceptedRaces, accepts, isAcceptedBy } from './accepted-file.ts';
import type { KeptFinding } from './finding-file.ts';

export interface Recheck {
  readonly valid: Validity;
  readonly reason: string;
  readonly race?: RaceFinding;
}

/**
 * Limits a search to the finding's pair. The finding counts even if the team has accepted it. Another difference counts
 * only if it would fail a search, because it would otherwise end the pair before its last order.
 */
export function recheckSettings({ race, options }: KeptFinding, { ignore, entries }: AcceptedRaces): RaceSettings {
  const others = entries.filter((entry) => !accepts(entry, race));
  return {
    ignore,
    only: [race],
    isAccepted: (identity, hints) =>
      (identity.kind !== race.kind && !isFailing(identity.kind, options.strict)) ||
      isAcceptedBy(others, identity, hints),
  };
}

/** Either may spell out the name of a row: an older file does, and so does a request that fails before it finds the row. */
const isAbout = (name: string, subject: string): boolean =>
  withRowNamesOf(name, subject).startsWith(`${withRowNamesOf(subject, name)} `);

/** A finding is gone only if its pair still exists, and every order of that pair has passed. */
export function verdictOfRecheck({ race }: KeptFinding, search: RaceSearchResults): Recheck {
  const finding = search.findings.find(({ kind }) => kind === race.kind) ?? search.findings[0];
  if (finding !== undefined) {
    const sharesPlace =
      race.places.length === 0 || race.places.some((stored) => finding.places.some((place) => isWithin(place, stored)));
    const reason = finding.kind === race.kind && sharesPlace ? 'reproduced' : 'the pair has another finding';
    return { valid: false, reason, race: finding };
  }
  const unknown = (cause: string): Recheck => ({ valid: 'unknown', reason: `unknown: ${cause}` });
  if (search.problems.length > 0) return unknown(search.problems.join('\n'));
  // A fix that breaks the request would otherwise pass.
  const failure = search.gaps.find(({ code }) => code === 'test-failed');
  if (failure !== undefined) return unknown(`a test failed: ${displayList(failure.subjects)}`);
  // A fix that breaks the migration or the command would otherwise pass.
  const adjusted = search.gaps.find(({ code }) => code === 'server-adjusted');
  if (adjusted !== undefined)
    return unknown(
      `the finding did not recur, but first correct these fields of the target: ${adjusted.subjects.join('; ')}`,
    );
  const changed = search.gaps
    .flatMap(({ code, subjects }) => (code === 'recorded-status' || code === 'not-replayed' ? subjects : []))
    .find((subject) => race.requests.some((name) => isAbout(name, subject)));
  if (changed !== undefined) return unknown(changed);
  const hidden = race.places.find((place) =>
    search.backgroundPlaces.some((each) => `${place}.`.startsWith(`${each}.`)),
  );
  const hasJob = race.requests.some(isJobName);
  if (hidden !== undefined && !hasJob) return unknown(`${hidden} now changes without a request, so it is not compared`);
  const pairs = search.pairs.filter(
    ({ form, requests }) => form === race.form && namesRequests(race.requests, requests),
  );
  if (pairs.length === 0) return unknown(`the recording of the test has no pair "${describePair(race)}"`);
  const incomplete = pairs.find((pair) => !hasFullyPassed(pair));
  if (incomplete?.reason !== undefined) return unknown(`the pair was not tested, because ${incomplete.reason}`);
  if (incomplete !== undefined) return unknown('the time limit was reached before the last order: raise --for');
  const orders = pairs.reduce((sum, pair) => sum + pair.orders, 0);
  if (orders === 0) return unknown('no order of the pair was tested');
  const kinds = [...new Set(search.accepted.map(({ kind }) => kind))];
  const remark = kinds.length === 0 ? '' : `; differences that do not fail remain (${displayList(kinds)})`;
  return { valid: true, reason: `not reproduced, in ${plural(orders, 'order')}${remark}` };
}
