/**
 * Separates the causes of one symptom in simulated programs. A search cannot see a bug, only the faults that expose it, and
 * one bug is exposed by many: a missing transaction, by any interruption between its first and its last write. Two findings
 * therefore count as one unless they need another kind or number of faults, or a fault between their sites is harmless.
 */
import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import { isRead } from '../../harness/recording/io-sites.ts';
import { errorsChecker } from '../../harness/results/errors-without-faults.ts';
import { beginsFault, type FaultName, isClockFault } from '../../harness/spec/fault.ts';
import type { Finding, JobReport } from './job.ts';
import type { Aim } from './site-aims.ts';
import type { AimedFault } from './site-faults.ts';
import { entriesOf } from './site-schedules.ts';

/** The kinds of the other checkers are anomalies, of which one bug causes several. */
const checkersWithRules = ['invariants', 'nodes', 'scenario', 'assertions', 'watch', errorsChecker];

export const symptomOf = ({ violation: { checker, kind } }: Finding): string =>
  checkersWithRules.includes(checker) ? `${checker} ${kind}` : checker;

const interruptions: readonly FaultName[] = [
  'kill',
  'kill-process',
  'lose-unfsynced',
  'torn-write',
  'lose-response',
  'reset-connection',
];

/** A fault either ends some work halfway, or changes the order of work. */
const effectOf = (f: FaultName): string =>
  interruptions.includes(f) ? 'interruption' : isClockFault(f) ? 'clock' : 'delay';

const scheduledFaultsOf = ({ spec }: Finding): readonly FaultName[] =>
  entriesOf(spec)
    .map(({ fault }) => fault.f)
    .filter(beginsFault);

function effectsOf(finding: Finding, faults = scheduledFaultsOf(finding)): readonly string[] {
  if (finding.violation.hasHalfOpenConnection) return ['half-open connection'];
  return faults.length === 0 ? ['none'] : [...new Set(faults.map(effectOf))].sort();
}

/** A finding whose last fault was aimed at a site. */
interface Hit extends AimedFault {
  readonly finding: Finding;
}

/** Consecutive sites at which one fault exposes a symptom. Positions count the writes among the sites. */
interface Window {
  readonly hit: Hit;
  readonly first: number;
  last: number;
}

/** The most findings for one symptom and one kind of fault. */
const windowsMax = 5;

export class Causes {
  /** The first hit of each aim at each site. */
  readonly #hits = new Map<string, Hit[]>();
  /** The sites at which each aim has fired in a valid run. */
  readonly #harmless = new Map<Aim, Set<string>>();
  /** The first finding of the other runs for each symptom and set of effects. */
  readonly #others = new Map<string, { readonly finding: Finding; readonly effects: readonly string[] }>();

  record({ findings, validWhole, faults }: JobReport, fired: AimedFault | undefined): void {
    if (fired !== undefined && validWhole > 0) getOrInsert(this.#harmless, fired.aim, () => new Set()).add(fired.site);
    for (const finding of findings) {
      if (fired === undefined || finding.violation.hasHalfOpenConnection) {
        const effects = effectsOf(finding, (Object.keys(faults) as FaultName[]).filter(beginsFault));
        getOrInsert(this.#others, `${symptomOf(finding)} ${effects}`, () => ({ finding, effects }));
        continue;
      }
      const hits = getOrInsert(this.#hits, symptomOf(finding), () => []);
      const hit = { ...fired, finding };
      const isKnown = (other: Hit): boolean =>
        other.aim === hit.aim && other.site === hit.site && isSingle(other) === isSingle(hit);
      if (!hits.some(isKnown)) hits.push(hit);
    }
  }

  /** Returns a finding for each cause. `sites` are in the order of their discovery, which is about that of the code. */
  findings(sites: readonly string[]): readonly Finding[] {
    const aimed = [...this.#hits.values()].flatMap((hits) => this.#causesAmong(hits, sites));
    const singles = [...this.#hits.values()].flat().filter(isSingle);
    const explained = new Set(singles.map(({ finding }) => `${symptomOf(finding)} ${effectsOf(finding)}`));
    const others: Finding[] = [];
    for (const { finding, effects } of [...this.#others.values()].sort((a, b) => a.effects.length - b.effects.length)) {
      const keys = effects.map((effect) => `${symptomOf(finding)} ${effect}`);
      if (keys.some((key) => explained.has(key))) continue;
      others.push(finding);
      for (const key of keys) explained.add(key);
    }
    return [...aimed, ...others];
  }

  #causesAmong(hits: readonly Hit[], sites: readonly string[]): readonly Finding[] {
    const singles = hits.filter(isSingle);
    // A timeout interrupts its caller.
    const byEffect = groupBy(singles, ({ aim, finding }) =>
      aim.outlastsTimeout ? 'interruption' : effectsOf(finding).join(),
    );
    const separate = [...byEffect.values()].flatMap((alike) => this.#separate(alike, sites));
    const combined = hits.filter((hit) => !isSingle(hit) && !singles.some(({ site }) => site === hit.site));
    const combinedByEffect = groupBy(combined, ({ finding }) => effectsOf(finding).join());
    return [...separate, ...[...combinedByEffect.values()].map(([first]) => first!)].map(({ finding }) => finding);
  }

  /** A reset prevents a write, whereas a kill follows it, so the windows of one cause may be one write apart. */
  #separate(hits: readonly Hit[], sites: readonly string[]): readonly Hit[] {
    const windowsByAim = [...groupBy(hits, ({ aim }) => aim)].map(([aim, ofAim]) =>
      windowsOf(ofAim, this.#harmless.get(aim), sites),
    );
    const earlier: Window[] = [];
    const separate: Hit[] = [];
    for (const windows of windowsByAim.sort((a, b) => b.length - a.length)) {
      const isApart = (one: Window): boolean =>
        earlier.every(({ first, last }) => one.first > last + 1 || one.last < first - 1);
      separate.push(...windows.filter(isApart).map(({ hit }) => hit));
      earlier.push(...windows);
    }
    return separate.slice(0, windowsMax);
  }
}

const isSingle = ({ finding }: Hit): boolean => scheduledFaultsOf(finding).length === 1;

const isWrite = (site: string): boolean => !isRead(site) && !/^(?:after|connect to) /.test(site);

function windowsOf(
  hits: readonly Hit[],
  harmless: ReadonlySet<string> | undefined,
  sites: readonly string[],
): readonly Window[] {
  const windows: Window[] = [];
  let isOpen = false;
  let position = 0;
  for (const site of sites) {
    if (isWrite(site)) position++;
    const hit = hits.find((each) => each.site === site);
    if (hit === undefined) isOpen &&= !(isWrite(site) && harmless?.has(site));
    else if (isOpen) windows.at(-1)!.last = position;
    else {
      windows.push({ hit, first: position, last: position });
      isOpen = true;
    }
  }
  return windows;
}

/**
 * Whether shrinking has shown that a finding has the cause of an earlier one. It has if it no longer needs what set it apart:
 * its site, its kind of fault, or its second fault.
 */
export function hasKnownCause(found: Finding, shrunk: Finding, earlier: readonly Finding[]): boolean {
  const alike = earlier.filter((each) => symptomOf(each) === symptomOf(shrunk));
  const [before, after] = [found, shrunk].map((each) => scheduledFaultsOf(each).length);
  const isAimed = found.spec.nemesis.length === 0 && before! > 0;
  if (found.spec.simulator === undefined || shrunk.spec.nemesis.length > 0 || (isAimed && after === before))
    return false;
  return alike.some(
    (each) => each.spec.nemesis.length === 0 && effectsOf(each).some((effect) => effectsOf(shrunk).includes(effect)),
  );
}
