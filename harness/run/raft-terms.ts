/**
 * Checks the terms that a server's `status` reports against Raft's rules (Ongaro and Ousterhout 2014, figures 2 and 3):
 * a node's term never decreases, and a term has at most one leader.
 *
 * A status may combine the role of one instant with the term of the next, so a node counts as the leader of a term only
 * if two consecutive polls say so. A node may report a term before it has synced it, so a restart may lower the term.
 * It may not lower it below a term that the node led, because a candidate syncs its term before it requests votes.
 */
import { displayTime } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import type { Guarantee } from '../../node-contract/system.ts';
import { isKnownLimitation } from '../parts/guarantees.ts';
import type { BrokenInvariant, TermPoll } from '../results/execution.ts';
import { diskErrors, durabilityFaults, powerFailures } from '../spec/fault.ts';

const rules = {
  'monotonic-terms': { violationTitle: 'Term decreased', rule: "A node's term never decreases while it runs." },
  'durable-terms': {
    violationTitle: 'Term lost in a restart',
    rule: 'A node syncs its term before it requests votes.',
  },
  'election-safety': { violationTitle: 'Two leaders in one term', rule: 'At most one leader is elected in a term.' },
} as const;

export const termInvariants: readonly string[] = Object.keys(rules);

/** A fault after which a node may have forgotten its term and its vote. */
interface Loss {
  readonly time: number;
  readonly node: string;
  readonly f: string;
}

/** Returns the first violation of each rule, and warnings about falls that may be harmless. `polls` are in time order. */
export function checkTerms(
  polls: readonly TermPoll[],
  history: History,
  guarantees: readonly Guarantee[],
): { readonly broken: readonly BrokenInvariant[]; readonly warnings: readonly string[] } {
  const losses = lossesIn(history, guarantees);
  const broken = new Map<string, BrokenInvariant>();
  const warnings = new Map<string, string>();
  const latest = new Map<string, TermPoll>();
  /** The highest term that each node has led. */
  const highestTermLed = new Map<string, number>();
  const leaders = new Map<number, string>();
  // A node that is still starting has no term.
  for (const poll of polls.filter(({ term }) => term > 0)) {
    const { time, node, term, primary, incarnation } = poll;
    const violate = (name: keyof typeof rules, reason: string): void => {
      if (!broken.has(name)) broken.set(name, { name, time, node, reason, ...rules[name] });
    };
    const warn = (subject: string, text: string): void => {
      if (!warnings.has(subject)) warnings.set(subject, `At ${displayTime(time)}, ${text}`);
    };
    const last = latest.get(node) ?? { ...poll, primary: false };
    latest.set(node, poll);
    if (term < last.term) {
      const lossesOfNode = losses.filter((loss) => loss.node === node && loss.time <= time);
      const decrease = `${node} reported term ${term} after term ${last.term}`;
      if (last.incarnation === incarnation) violate('monotonic-terms', `${decrease}, without a restart in between`);
      else if (lossesOfNode.length === 0 && term < (highestTermLed.get(node) ?? 0)) {
        violate(
          'durable-terms',
          `${decrease} and a restart, although it had led term ${highestTermLed.get(node)} and its disk is intact`,
        );
      } else if (!lossesOfNode.some(({ f }) => f === 'remove')) {
        warn(node, `${decrease} and a restart. This is safe only if it had not voted in the terms that it lost.`);
      }
    }
    if (!primary || !last.primary || last.term !== term || last.incarnation !== incarnation) continue;
    highestTermLed.set(node, Math.max(term, highestTermLed.get(node) ?? 0));
    const other = leaders.get(term) ?? node;
    leaders.set(term, other);
    if (other === node) continue;
    const splitBrain = `${other} and ${node} both reported that they led term ${term}, each in consecutive polls`;
    // Any voter that forgets its vote can elect a second leader. A removed node returns as a new member.
    const loss = losses.find((each) => each.f !== 'remove' && each.time <= time);
    if (loss === undefined) violate('election-safety', splitBrain);
    else warn('', `${splitBrain}. The fault ${loss.f} on ${loss.node} may have erased a vote.`);
  }
  return { broken: [...broken.values()], warnings: [...warnings.values()] };
}

/** A power failure counts only if the target's guarantees show that it does not sync everything. */
function lossesIn(history: History, guarantees: readonly Guarantee[]): readonly Loss[] {
  const isUnsafe = (f: string): boolean =>
    guarantees.some(
      ({ property }) => isKnownLimitation(guarantees, property, [f]) && !isKnownLimitation(guarantees, property, []),
    );
  const faults = new Set(['remove', ...durabilityFaults, ...diskErrors, ...powerFailures.filter(isUnsafe)]);
  return [...history.nemesisLines()].flatMap((line) => {
    const f = history.f(line);
    if (!faults.has(f)) return [];
    const { node, nodes = node === undefined ? [] : [node] } = history.value(line) as {
      node?: string;
      nodes?: string[];
    };
    return nodes.map((each) => ({ time: history.time(line), node: each, f }));
  });
}
