/** I/O sites: the distinct requests and file operations of programs, without their data. */
import type { ProgramStep } from './program-steps.ts';
import { maskSecrets } from './secrets.ts';

/** One execution of an I/O site. Times are nanoseconds since the load began. */
export interface SiteVisit {
  readonly from: string;
  /** Absent for a file operation. */
  readonly to?: string | undefined;
  readonly atNs: number;
  /** The time at which a trigger for the site would last have fired before this visit, or -1. */
  readonly previousNs: number;
  /** Set if one of the program's timers fired instead. */
  readonly isTimer?: boolean;
}

export interface IoSite {
  readonly name: string;
  /** Its first few visits. */
  readonly visits: readonly SiteVisit[];
}

const nameLengthMax = 60;
/** Timers do not count. */
export const sitesMax = 100;
const visitsMax = 6;
/** A shorter timer only yields to other work. */
const timerMsMin = 10;

/** Returns the start of a step's text, without parameters and bodies, and with `*` for literals and words with digits. */
export function siteNameOf({ text }: Pick<ProgramStep, 'text'>): string {
  const [head = ''] = maskSecrets(text.slice(0, 10 * nameLengthMax)).split(/ [[{]|: /);
  return head
    .replace(/'[^']*(?:'|$)|[\w-]+/g, (word) => (/^'|\d/.test(word) ? '*' : word))
    .replace(/[\s\p{C}]+/gu, ' ')
    .slice(0, nameLengthMax)
    .trim();
}

/** Groups the steps of a run by their sites, in the order of their first visits. */
export class VisitedSites {
  readonly #visits = new Map<string, SiteVisit[]>();
  readonly #latestNs = new Map<string, number>();
  #sitesSeen = 0;

  /** Timers of about the same length count as one site, because retries often add a random delay. */
  addTimer(delayMs: number, from: string, sentNs: number): void {
    if (delayMs >= timerMsMin) this.add(`timer 2^${Math.round(Math.log2(delayMs))}`, { from, sentNs }, true);
  }

  add(name: string, { from, to, sentNs }: Pick<ProgramStep, 'from' | 'to' | 'sentNs'>, isTimer = false): void {
    const visits = this.#visits.get(name) ?? [];
    if (!this.#visits.has(name) && (isTimer || ++this.#sitesSeen <= sitesMax)) this.#visits.set(name, visits);
    if (!this.#visits.has(name)) return;
    // A fault cannot be placed between the steps of one instant.
    if (visits.length < visitsMax && sentNs > (visits.at(-1)?.atNs ?? -1)) {
      // A trigger also fires at the sites whose names begin with its text.
      const earlier = [...this.#latestNs].flatMap(([other, ns]) => (other.startsWith(name) && ns < sentNs ? ns : []));
      visits.push({ from, to, atNs: sentNs, previousNs: Math.max(-1, ...earlier), isTimer });
    }
    this.#latestNs.set(name, sentNs);
  }

  get sites(): readonly IoSite[] {
    return [...this.#visits].map(([name, visits]) => ({ name, visits }));
  }
}
