/** Keeps one finding for each cause. Only a difference with a new cause is confirmed and explained. */

import { isAboutData, raceKinds } from '../../checkers/serial/outcome.ts';
import { overlaps, resourcesOf } from '../../harness/races/access.ts';
import type { RaceFinding, RaceIdentity, RacePair, RaceSettings } from '../../harness/races/results.ts';
import { rankOfSymptom } from '../../harness/races/symptoms.ts';
import { areSameRequests } from '../../harness/races/verdict.ts';
import type { Suspect } from './comparison.ts';
import { describeFinding } from './finding-text.ts';

export type PairLabel = Pick<RacePair, 'requests' | 'form' | 'scenario' | 'tests' | 'requestNumbers'>;

interface Cause {
  finding: RaceFinding;
  /** The tables and rules of the confirmed difference. */
  readonly subjects: readonly string[];
  /** The tables that its run has written. */
  readonly writes: readonly string[];
}

const writesOf = ({ run }: Suspect): readonly string[] => resourcesOf(run.statements).writes;

const subjectsOf = ({ differences, run }: Suspect): readonly string[] => [
  ...differences.map(({ table }) => table),
  ...(run.brokenRules?.names ?? []),
];

const includesAll = (all: readonly string[], some: readonly string[]): boolean =>
  some.every((each) => all.includes(each));

const isSamePair = (a: PairLabel, b: PairLabel): boolean =>
  a.form === b.form && areSameRequests(a.requests, b.requests);

const union = (a: readonly string[], b: readonly string[]): readonly string[] => [...new Set([...a, ...b])].sort();

/**
 * Other orders of the same pair have the same cause unless they affect a further table. Another pair has it if the two share a
 * request or the held statement, and exactly the same tables differ in no further column. For replies, both requests must send the statement that is held.
 */
function explains({ finding, subjects, writes }: Cause, label: PairLabel, suspect: Suspect): boolean {
  if (finding.kind !== suspect.kind || finding.requests.length !== label.requests.length) return false;
  const sharesRequest = finding.requests.some((name) => label.requests.includes(name));
  const hasSameHold = finding.order.holds[0]?.site === suspect.order.holds[0]?.site;
  const { first, holds } = suspect.order;
  const isSentByBoth = suspect.run.statements.some(({ site, during }) => site === holds[0]?.site && during !== first);
  if (!isAboutData(suspect)) {
    // A further success is another matter than a body that differs, and one name may cover actions on different data.
    const isAlike =
      (finding.places.length === 0) === (suspect.places.length === 0) && overlaps(writes, writesOf(suspect));
    return isAlike && (areSameRequests(finding.requests, label.requests) || (hasSameHold && isSentByBoth));
  }
  if (isSamePair(finding, label)) return includesAll(subjects, subjectsOf(suspect));
  return (
    (sharesRequest || hasSameHold) &&
    includesAll(subjectsOf(suspect), subjects) &&
    includesAll(subjects, subjectsOf(suspect)) &&
    includesAll(finding.places, suspect.places)
  );
}

export class Findings {
  /** Those of all recorded tests. */
  readonly attemptCounters = new Set<string>();
  readonly #accepted = new Map<string, RaceIdentity>();
  readonly #settings: RaceSettings;
  readonly #onFinding: (finding: RaceFinding) => void;
  #causes: Cause[] = [];

  constructor(settings: RaceSettings, onFinding: (finding: RaceFinding) => void) {
    this.#settings = settings;
    this.#onFinding = onFinding;
  }

  get accepted(): readonly RaceIdentity[] {
    return [...this.#accepted.values()];
  }

  get willBeAccepted(): boolean {
    return this.#settings.isAccepting === true;
  }

  /** Sorted by symptom, by kind, and then by the number of tables that differ. */
  get all(): readonly RaceFinding[] {
    const rankOf = ({ symptom, kind }: RaceFinding): number =>
      rankOfSymptom(symptom!) * raceKinds.length + raceKinds.indexOf(kind);
    const startOf = ({ requestNumbers: [first = 0] }: RaceFinding): number => first;
    return this.#causes
      .map(({ finding }) => finding)
      .sort((a, b) => rankOf(a) - rankOf(b) || b.differences.length - a.differences.length || startOf(a) - startOf(b));
  }

  /** Resolves with undefined if the difference is not confirmed. */
  async add(
    label: PairLabel,
    suspect: Suspect,
    confirm: () => Promise<Suspect | undefined>,
  ): Promise<'finding' | 'accepted' | undefined> {
    const known = this.#recognize(label, suspect);
    if (known !== undefined) return known;
    const confirmed = await confirm();
    // Another worker may have confirmed the same cause meanwhile.
    return confirmed && (this.#recognize(label, confirmed) ?? this.#addCause(label, confirmed));
  }

  #recognize(label: PairLabel, suspect: Suspect): 'finding' | 'accepted' | undefined {
    const { requests } = label;
    const identity = { kind: suspect.kind, requests, places: suspect.places };
    const former =
      suspect.run.brokenRules === undefined
        ? { ...identity, places: suspect.closestPlaces ?? suspect.places }
        : identity;
    const accepted = [identity, former].find((each) =>
      this.#settings.isAccepted(each, {
        attemptCounters: [...this.attemptCounters],
        hasFormerPlaces: each !== identity,
      }),
    );
    if (accepted !== undefined) {
      this.#accepted.set(JSON.stringify(accepted), accepted);
      return 'accepted';
    }
    const causes = this.#causes.filter((each) => explains(each, label, suspect));
    const cause = causes.find((each) => isSamePair(each.finding, label)) ?? causes[0];
    if (cause === undefined) return undefined;
    const { finding } = cause;
    const isListed = [finding.requests, ...finding.alsoWith].some((each) => areSameRequests(each, requests));
    const alsoWith = isListed ? finding.alsoWith : [...finding.alsoWith, requests];
    cause.finding = { ...finding, places: union(finding.places, suspect.places), alsoWith };
    return 'finding';
  }

  /** A difference replaces those of the same pair that affect only some of its tables. */
  #addCause(label: PairLabel, suspect: Suspect): 'finding' {
    const subjects = subjectsOf(suspect);
    const narrower = this.#causes.filter(
      (each) =>
        isAboutData(suspect) &&
        each.finding.kind === suspect.kind &&
        isSamePair(each.finding, label) &&
        includesAll(subjects, each.subjects),
    );
    const finding = {
      ...label,
      ...describeFinding(label, suspect),
      places: union(
        suspect.places,
        narrower.flatMap((each) => each.finding.places),
      ),
      alsoWith: narrower.flatMap((each) => each.finding.alsoWith),
    };
    this.#causes = [
      ...this.#causes.filter((each) => !narrower.includes(each)),
      { finding, subjects, writes: writesOf(suspect) },
    ];
    this.#onFinding(finding);
    return 'finding';
  }
}
