/** Turns the violations of a finished search into stored findings. */

import { worstFirst } from '../../explore/corpus/violation-kinds.ts';
import { notDeterministic } from '../../explore/runs/determinism.ts';
import { type Finding, isShorter } from '../../explore/runs/job.ts';
import { withOutputMasked } from '../../harness/secrets/secrets.ts';
import { makeLatest } from '../../reports/store/store.ts';
import type { Options } from '../options/table.ts';
import type { Session } from '../progress.ts';
import { tryWriting } from '../searches/store-failures.ts';
import type { ExploreFinding } from './explore-results.ts';
import type { Search } from './search.ts';
import type { SearchMode } from './search-mode.ts';
import { type StoredFinding, storedCommandOf } from './shrink-finding.ts';

export class FindingReporter {
  readonly #search: Search;
  readonly #mode: SearchMode;
  readonly #options: Options<'explore'>;
  readonly #session: Session;

  constructor(search: Search, mode: SearchMode, options: Options<'explore'>, session: Session) {
    this.#search = search;
    this.#mode = mode;
    this.#options = options;
    this.#session = session;
  }

  /** Shrinks the worst finding, or with `keepGoing` one of each cause, and stores a run of every other kind of violation. */
  async report(): Promise<readonly ExploreFinding[]> {
    const { exploration, staleRead } = this.#search;
    const { keepGoing, store } = this.#options;
    const candidates = keepGoing
      ? worstFirst(exploration.findingsByCause)
      : firstFindings(worstFirst(exploration.findings));
    // Stale reads may be intended, so they come last, and are shrunk only if there is nothing else.
    if (staleRead !== undefined && candidates.length === 0) return this.#shrinkAll([staleRead]);
    const shrunk = await this.#shrinkAll(candidates);
    const others = await this.#storeAll(exploration.kinds.missingFrom(candidates));
    const stale = await this.#storeAll(staleRead === undefined ? [] : [staleRead]);
    const latest = shrunk.at(-1)?.shrunk?.store;
    if (latest && others.length + stale.length > 0) tryWriting(this.#session, () => makeLatest(store, latest));
    // The terminal shows an invariant first, but the results begin with its symptom.
    return [...worstFirst([...(keepGoing ? shrunk : shrunk.toReversed()), ...others]), ...stale];
  }

  async #shrinkAll(candidates: readonly Finding[]): Promise<readonly ExploreFinding[]> {
    const findings: ExploreFinding[] = [];
    const reported: Finding[] = [];
    for (const [index, found] of candidates.entries()) {
      // Storing a finding repeats its run, which can take a minute even without shrinking.
      if (this.#options.keepGoing && this.#session.signal.aborted)
        this.#notify(`storing finding ${index + 1} of up to ${candidates.length}`);
      const shrunk = await this.#mode.shrink(found, reported, this.#search.foundAfterMs.get(found) ?? 0);
      if (shrunk === undefined) continue;
      const { small, stored } = shrunk;
      reported.push(small);
      const finding = { ...this.#resultOf(found, stored), ...(small.hitRate && { hitRate: small.hitRate }) };
      findings.push(finding);
      this.#session.emit({ type: 'shrunk', shrunk, finding });
    }
    return findings;
  }

  /** A run that has several kinds of violation is stored once. */
  async #storeAll(others: readonly Finding[]): Promise<readonly ExploreFinding[]> {
    const findings: ExploreFinding[] = [];
    const runs = new Map<string, StoredFinding>();
    for (const found of others) {
      const key = JSON.stringify(found.spec);
      if (!runs.has(key)) {
        this.#notify(`storing a run that violates ${found.violation.checker}`);
        runs.set(key, await this.#mode.store(found));
      }
      findings.push({ ...this.#resultOf(found, runs.get(key)!), isUnshrunk: true });
    }
    return findings;
  }

  #resultOf(found: Finding, stored: StoredFinding): ExploreFinding {
    const repeated =
      stored.violation ?? notDeterministic(`a violation of ${found.violation.checker} did not recur`, found.spec);
    return {
      violation: withOutputMasked(repeated.checker === 'determinism' ? repeated : found.violation),
      ...(found.situation && { situation: found.situation }),
      ...(found.strategy && { strategy: found.strategy }),
      foundAfterS: Number(((this.#search.foundAfterMs.get(found) ?? 0) / 1000).toFixed(1)),
      reproduce: storedCommandOf(found.spec, this.#options, this.#session),
      shrunk: stored.outcome?.results ?? null,
      schedule: stored.schedule,
    };
  }

  #notify(message: string): void {
    if (!this.#options.quiet) this.#session.emit({ type: 'notice', message });
  }
}

/** Returns the first finding, preceded by the shortest broken invariant. Shrinking a real run twice would take too long. */
function firstFindings(findings: readonly Finding[]): readonly Finding[] {
  const [first] = findings;
  if (first === undefined || first.recording !== undefined) return findings.slice(0, 1);
  const [broken, ...others] = findings.filter(({ violation }) => violation.checker === 'invariants');
  if (broken === undefined) return [first];
  const shortest = others.reduce((best, other) => (isShorter(other, best) ? other : best), broken);
  return first === broken ? [shortest] : [shortest, first];
}
