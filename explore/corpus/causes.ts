/**
 * Separates the causes of one symptom in simulated programs. A search cannot see a bug, only the faults that expose it, and
 * one bug is exposed by many: a missing transaction, by any interruption between its first and its last write. Two findings
 * therefore count as one unless they need another kind or number of faults, or a fault between their sites is harmless.
 * Those of a cluster's situations are also separate if they have neither a situation nor a site in common.
 */
import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import { properties } from '../../checkers/properties/index.ts';
import { errorsChecker } from '../../harness/results/errors-without-faults.ts';
import { beginsFault, type FaultName, faultDescriptors, isClockFault } from '../../harness/spec/fault.ts';
import type { Finding, JobReport } from '../runs/job.ts';
import { allEntriesOf } from '../space/site-schedules.ts';
import { type FiredFault, type Hit, separateWindows } from './cause-windows.ts';

/** The kinds of the other checkers are anomalies, of which one bug causes several. */
const checkersWithRules = [
  ...['invariants', 'nodes', 'scenario', 'assertions', errorsChecker],
  ...properties.filter(({ hasSeparateKinds }) => hasSeparateKinds).map(({ checker }) => checker({}).name),
];

export function symptomOf({ violation: { checker, kind, effect } }: Pick<Finding, 'violation'>): string {
  if (checker === 'linearizable' && effect === 'lost-data') return `${checker} ${effect}`;
  return checkersWithRules.includes(checker) ? `${checker} ${kind}` : checker;
}

/** A fault either ends some work halfway, or changes the order of work. */
const effectOf = (f: FaultName): string =>
  faultDescriptors.get(f)?.interrupts ? 'interruption' : isClockFault(f) ? 'clock' : 'delay';

const scheduledFaultsOf = ({ spec }: Finding): readonly FaultName[] =>
  allEntriesOf(spec)
    .map(({ fault }) => fault.f)
    .filter(beginsFault);

function effectsOf(finding: Finding, faults = scheduledFaultsOf(finding)): readonly string[] {
  if (finding.violation.hasHalfOpenConnection) return ['half-open connection'];
  return faults.length === 0 ? ['none'] : [...new Set(faults.map(effectOf))].sort();
}

/** The most findings for one symptom and one kind of aimed fault, and for one symptom in all situations. */
const windowsMax = 5;

/** The sites of each situation, in the order in which the nodes visit them. */
export type SitesBySituation = ReadonlyMap<string, readonly string[]>;

/** A cause within one situation. */
interface Candidate {
  readonly finding: Finding;
  /** The sites of its window. Empty if the situation fails without an aimed fault. */
  readonly sites: readonly string[];
}

export class Causes {
  /** For each symptom, the first hit of each aim at each site. */
  readonly #hits = new Map<string, Hit[]>();
  /** The sites at which each aim has fired in a valid run. */
  readonly #harmless = new Map<FiredFault['aim'], Set<string>>();
  /** For each symptom, the first finding of each situation, and of each aim at each of its sites. */
  readonly #inSituations = new Map<string, Map<string, Hit | { readonly finding: Finding }>>();
  /** The first finding of the other runs for each symptom and set of effects. */
  readonly #others = new Map<string, { readonly finding: Finding; readonly effects: readonly string[] }>();

  record({ findings, validWhole, faults }: JobReport, fired: FiredFault | undefined): void {
    if (fired !== undefined && validWhole > 0) getOrInsert(this.#harmless, fired.aim, () => new Set()).add(fired.site);
    for (const finding of findings) {
      const isAimed = fired !== undefined && !hasRandomFaults(finding) && !finding.violation.hasHalfOpenConnection;
      if (needsSituation(finding)) this.#recordInSituation(finding, fired);
      else if (isAimed) this.#recordHit({ ...fired, finding });
      else {
        const effects = effectsOf(finding, (Object.keys(faults) as FaultName[]).filter(beginsFault));
        getOrInsert(this.#others, `${symptomOf(finding)} ${effects}`, () => ({ finding, effects }));
      }
    }
  }

  #recordHit(hit: Hit): void {
    const hits = getOrInsert(this.#hits, symptomOf(hit.finding), () => []);
    const isKnown = (other: Hit): boolean =>
      other.aim === hit.aim && other.site === hit.site && isSingle(other) === isSingle(hit);
    if (!hits.some(isKnown)) hits.push(hit);
  }

  #recordInSituation(finding: Finding, fired: FiredFault | undefined): void {
    const ofSymptom = getOrInsert(this.#inSituations, symptomOf(finding), () => new Map());
    getOrInsert(ofSymptom, [finding.situation, fired?.aim, fired?.site].join(), () => ({ ...fired, finding }));
  }

  /** Returns a finding for each cause. `sites` are in the order of their discovery, which is about that of the code. */
  findings(sites: readonly string[], sitesBySituation: SitesBySituation = new Map()): readonly Finding[] {
    const aimed = [...this.#hits.values()].flatMap((hits) => this.#causesAmong(hits, sites));
    const ofSituations = [...this.#inSituations.keys()].flatMap((symptom) =>
      this.#causesInSituations(symptom, sitesBySituation),
    );
    return [...aimed, ...this.#unexplainedOthers(ofSituations), ...ofSituations];
  }

  #causesAmong(hits: readonly Hit[], sites: readonly string[]): readonly Finding[] {
    const singles = hits.filter(isSingle);
    // A timeout interrupts its caller.
    const byEffect = groupBy(singles, ({ aim, finding }) =>
      typeof aim === 'object' && aim.outlastsTimeout ? 'interruption' : effectsOf(finding).join(),
    );
    const windows = [...byEffect.values()].flatMap((alike) =>
      separateWindows(alike, this.#harmless, sites).slice(0, windowsMax),
    );
    const combined = hits.filter((hit) => !isSingle(hit) && !singles.some(({ site }) => site === hit.site));
    const combinedByEffect = groupBy(combined, ({ finding }) => effectsOf(finding).join());
    return [...windows.map((each) => each.hits), ...combinedByEffect.values()].map(([first]) => first!.finding);
  }

  /** One bug shows in every situation that reaches its code, so windows that share a site count as one. */
  #causesInSituations(symptom: string, sitesBySituation: SitesBySituation): readonly Finding[] {
    const knownSites = new Set(this.#hits.get(symptom)?.map(({ site }) => site));
    const bySituation = groupBy([...this.#inSituations.get(symptom)!.values()], ({ finding }) => finding.situation!);
    const ranked: { readonly finding: Finding; readonly rank: number }[] = [];
    for (const [situation, records] of bySituation) {
      const unaimed = records.filter((each) => !('site' in each));
      const hits = records.filter((each) => 'site' in each);
      const windows = separateWindows(hits, this.#harmless, sitesBySituation.get(situation) ?? []);
      const candidates: readonly Candidate[] = [
        ...unaimed.map(({ finding }) => ({ finding, sites: [] })),
        ...windows.map((each) => ({ finding: each.hits[0].finding, sites: each.hits.map(({ site }) => site) })),
      ];
      const unknown = candidates.filter(({ sites }) => !sites.some((site) => knownSites.has(site)));
      ranked.push(...unknown.map(({ finding }, index) => ({ finding, rank: rankOf(finding, index) })));
      for (const { site } of hits) knownSites.add(site);
    }
    const best = ranked.sort((a, b) => a.rank - b.rank).slice(0, windowsMax);
    return best.map(({ finding }) => finding);
  }

  /** A run with random faults says nothing about its cause, so it counts only if no other finding has its effects. */
  #unexplainedOthers(ofSituations: readonly Finding[]): readonly Finding[] {
    const singles = [...this.#hits.values()].flat().filter(isSingle);
    const explained = new Set(singles.map(({ finding }) => `${symptomOf(finding)} ${effectsOf(finding)}`));
    const others: Finding[] = [];
    for (const { finding, effects } of [...this.#others.values()].sort((a, b) => a.effects.length - b.effects.length)) {
      const keys = effects.map((effect) => `${symptomOf(finding)} ${effect}`);
      const explains = (each: Finding): boolean =>
        symptomOf(each) === symptomOf(finding) && effectsOf(each).every((effect) => effects.includes(effect));
      if (keys.some((key) => explained.has(key)) || ofSituations.some(explains)) continue;
      others.push(finding);
      for (const key of keys) explained.add(key);
    }
    return others;
  }
}

const hasRandomFaults = ({ spec }: Finding): boolean =>
  spec.nemesis.length > 0 || spec.schedule?.episodes !== undefined;

const isSingle = ({ finding }: Hit): boolean => scheduledFaultsOf(finding).length === 1;

/** A situation sets a finding apart only by its faults, and a half-open connection is a cause by itself. */
const needsSituation = (finding: Finding): boolean =>
  finding.situation !== undefined && scheduledFaultsOf(finding).length > 0 && !finding.violation.hasHalfOpenConnection;

/**
 * Decides which findings of situations stay within the limit. A missing sync shows after almost any power failure, and must not
 * displace the others.
 *
 * @param index The place of the finding among those of its situation.
 */
const rankOf = (finding: Finding, index: number): number =>
  index + (scheduledFaultsOf(finding).includes('lose-unfsynced') ? windowsMax : 0);

/** Returns the site of a shrunk finding's last aimed fault. If it has none, returns the kinds of all its faults. */
function necessaryFaultsOf(shrunk: Finding): string {
  const aimed = allEntriesOf(shrunk.spec).findLast(({ trigger }) => trigger?.startsWith('io:'));
  return aimed?.trigger ?? scheduledFaultsOf(shrunk).toSorted().join();
}

/**
 * Whether shrinking has shown that a finding has the cause of an earlier one. It has if it no longer needs what set it apart:
 * its site, its kind of fault, or its second fault. A situation usually loses some faults, so the remaining ones must match.
 */
export function hasKnownCause(found: Finding, shrunk: Finding, earlier: readonly Finding[]): boolean {
  if (found.spec.simulator === undefined || shrunk.spec.nemesis.length > 0) return false;
  const alike = earlier.filter((each) => symptomOf(each) === symptomOf(shrunk) && each.spec.nemesis.length === 0);
  const sharingEffect = alike.filter((each) => effectsOf(each).some((effect) => effectsOf(shrunk).includes(effect)));
  if (needsSituation(found)) return sharingEffect.some((each) => necessaryFaultsOf(each) === necessaryFaultsOf(shrunk));
  const [before, after] = [found, shrunk].map((each) => scheduledFaultsOf(each).length);
  const isAimed = !hasRandomFaults(found) && before! > 0;
  return !(isAimed && after === before) && sharingEffect.length > 0;
}
