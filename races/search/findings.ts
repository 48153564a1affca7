/**
 * Keeps one finding for each cause. Only a difference with a new cause is confirmed and explained. Differences take effect in
 * the order of the search's tasks, so several workers get the findings that one would.
 */

import { overlaps, resourcesOf } from '../../application/statements/access.ts';
import { forms } from '../model/forms.ts';
import type { RaceFinding, RaceIdentity, RacePair, RaceSettings } from '../model/results.ts';
import { rankOfSymptom } from '../model/symptoms.ts';
import { areSameRequests } from '../model/verdict.ts';
import { isAboutData, raceKinds } from '../serial/outcome.ts';
import type { Suspect } from './comparison.ts';
import { describeFinding } from './finding-text.ts';
import type { Turn } from './ordered-tasks.ts';
import type { Pair } from './pairs.ts';

export type PairLabel = Pick<
  RacePair,
  'requests' | 'form' | 'jobs' | 'scenario' | 'tests' | 'requestNumbers' | 'changedRequests'
>;

interface Report {
  readonly status: 'finding' | 'accepted';
  /** Whether no earlier task had shown its cause. */
  readonly isNew: boolean;
}

interface Cause {
  finding: RaceFinding;
  /** The tables, calls, and rules of the confirmed difference. */
  readonly subjects: readonly string[];
  /** The tables that its run has written. */
  readonly writes: readonly string[];
  /** The causes that it has replaced. It explains what they did, so a difference that is known stays known. */
  readonly narrower: readonly Cause[];
}

const writesOf = ({ run }: Suspect): readonly string[] => resourcesOf(run.statements).writes;

const subjectsOf = ({ differences, run, calls = [] }: Suspect): readonly string[] => [
  ...differences.map(({ table }) => table),
  ...calls,
  ...(run.brokenRules?.names ?? []),
];

const includesAll = (all: readonly string[], some: readonly string[]): boolean =>
  some.every((each) => all.includes(each));

const isSamePair = (a: PairLabel, b: PairLabel): boolean =>
  a.form === b.form && areSameRequests(a.requests, b.requests);

const union = (a: readonly string[], b: readonly string[]): readonly string[] => [...new Set([...a, ...b])].sort();

const callsOf = ({ calls }: Suspect): Pick<RaceIdentity, 'calls'> => (calls === undefined ? {} : { calls });

/**
 * Other orders of the same pair have the same cause unless they affect a further table. Another pair has it if the two share a
 * request or the held statement, and exactly the same tables differ in no further column. For replies, both requests must send the statement that is held.
 */
function explains({ finding, subjects, writes, narrower }: Cause, label: PairLabel, suspect: Suspect): boolean {
  if (narrower.some((each) => explains(each, label, suspect))) return true;
  if (finding.kind !== suspect.kind || finding.requests.length !== label.requests.length) return false;
  if (finding.jobs?.[0]?.name !== label.jobs?.[0]?.name) return false;
  const sharesRequest = finding.requests.some((name) => label.requests.includes(name));
  const isRepetition = suspect.order.holds.length === 0 && suspect.run.brokenRules === undefined;
  const hasSameHold = !isRepetition && finding.order.holds[0]?.site === suspect.order.holds[0]?.site;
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

/** Predicts from the recording whether a finding of a pair could explain a difference. A wrong guess costs only time. */
function mayExplain({ form, first, second }: Pair, { requests }: PairLabel, { order }: Suspect): boolean {
  if (requests.length !== forms[form].participants) return false;
  return [first, second].some(
    ({ name, statements }) => requests.includes(name) || statements.some(({ site }) => site === order.holds[0]?.site),
  );
}

export class Findings {
  /** Those of all recorded tests. */
  readonly attemptCounters = new Set<string>();
  readonly #accepted = new Map<string, RaceIdentity>();
  readonly #settings: RaceSettings;
  readonly #onFinding: (finding: RaceFinding) => void;
  /** The latest confirmation for each kind of difference and held statement. */
  readonly #confirmations = new Map<string, Promise<unknown>>();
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

  /** Those of changed routes come first. Each part is sorted by symptom, by kind, and then by the number of tables that differ. */
  get all(): readonly RaceFinding[] {
    const rankOf = ({ symptom, kind }: RaceFinding): number =>
      rankOfSymptom(symptom!) * raceKinds.length + raceKinds.indexOf(kind);
    const startOf = ({ requestNumbers: [first = 0] }: RaceFinding): number => first;
    const partOf = ({ changedRequests }: RaceFinding): number => (changedRequests === undefined ? 1 : 0);
    return this.#causes
      .map(({ finding }) => finding)
      .sort(
        (a, b) =>
          partOf(a) - partOf(b) ||
          rankOf(a) - rankOf(b) ||
          b.differences.length - a.differences.length ||
          startOf(a) - startOf(b),
      );
  }

  /** Resolves with undefined if the difference is not confirmed. */
  async add(
    label: PairLabel,
    suspect: Suspect,
    turn: Turn<Pair>,
    confirm: () => Promise<Suspect | undefined>,
  ): Promise<Report | undefined> {
    const isKnown = (): boolean => this.#statusOf(label, suspect) !== undefined;
    await turn.after((pair) => mayExplain(pair, label, suspect), isKnown);
    if (isKnown()) return { status: this.#record(label, suspect, turn), isNew: false };
    const confirmation = this.#confirmAlone(suspect, confirm);
    await Promise.allSettled([confirmation]);
    await turn.after(() => true, isKnown);
    // A single worker would not have tried to confirm it, so even a failure does not count.
    if (isKnown()) return { status: this.#record(label, suspect, turn), isNew: false };
    const confirmed = await confirmation;
    return confirmed && { status: this.#record(label, confirmed, turn), isNew: true };
  }

  /** Waits only if `mayExplain` was wrong, because a request is held at a statement that its recording lacks. */
  #confirmAlone({ kind, order }: Suspect, confirm: () => Promise<Suspect | undefined>): Promise<Suspect | undefined> {
    const key = `${kind} ${order.holds[0]?.site}`;
    const confirmation = Promise.allSettled([this.#confirmations.get(key)]).then(confirm);
    this.#confirmations.set(key, confirmation);
    return confirmation;
  }

  #statusOf(label: PairLabel, suspect: Suspect): Report['status'] | undefined {
    if (this.#acceptedAs(label, suspect) !== undefined) return 'accepted';
    return this.#causes.some((each) => explains(each, label, suspect)) ? 'finding' : undefined;
  }

  /** Takes a difference that is known or confirmed. */
  #record(label: PairLabel, suspect: Suspect, turn: Turn<Pair>): Report['status'] {
    const accepted = this.#acceptedAs(label, suspect);
    turn.inOrder(() =>
      accepted ? this.#accepted.set(JSON.stringify(accepted), accepted) : this.#merge(label, suspect),
    );
    return accepted ? 'accepted' : 'finding';
  }

  #acceptedAs({ requests }: PairLabel, suspect: Suspect): RaceIdentity | undefined {
    const identity = { kind: suspect.kind, requests, places: suspect.places, ...callsOf(suspect) };
    const former =
      suspect.run.brokenRules === undefined
        ? { ...identity, places: suspect.closestPlaces ?? suspect.places }
        : identity;
    return [identity, former].find((each) =>
      this.#settings.isAccepted(each, {
        attemptCounters: [...this.attemptCounters],
        hasFormerPlaces: each !== identity,
      }),
    );
  }

  #merge(label: PairLabel, suspect: Suspect): void {
    const { requests } = label;
    const causes = this.#causes.filter((each) => explains(each, label, suspect));
    const cause = causes.find((each) => isSamePair(each.finding, label)) ?? causes[0];
    if (cause === undefined) {
      this.#addCause(label, suspect);
      return;
    }
    const { finding } = cause;
    const isListed = [finding.requests, ...finding.alsoWith].some((each) => areSameRequests(each, requests));
    const alsoWith = isListed ? finding.alsoWith : [...finding.alsoWith, requests];
    cause.finding = { ...finding, places: union(finding.places, suspect.places), alsoWith };
  }

  /** A difference replaces those of the same pair that affect only some of its tables. */
  #addCause(label: PairLabel, suspect: Suspect): void {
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
      ...callsOf(suspect),
      alsoWith: narrower.flatMap((each) => each.finding.alsoWith),
    };
    this.#causes = [
      ...this.#causes.filter((each) => !narrower.includes(each)),
      { finding, subjects, writes: writesOf(suspect), narrower },
    ];
    this.#onFinding(finding);
  }
}
