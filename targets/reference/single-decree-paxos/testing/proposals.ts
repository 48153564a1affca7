/** Generates consensus requests for random schedules and checks the replies. */
import type { Random } from '../../../../harness/support/random.ts';
import type { Body, Json } from '../../../../node-contract/message.ts';
import type { Call } from '../../../shared/machines/testing/schedule.ts';

/** Switches to fresh keys every 32 requests, so that there are always undecided instances. */
const keyAt = (ordinal: number, place: number): string => `${'xyz'[place]}${ordinal >> 5}`;

/** Generates a `propose` request with a unique value, or a `learn` request. */
export function randomProposal(random: Random, ordinal: number): Body {
  const key = keyAt(ordinal, random.below(3));
  const request = random.chance(2, 3) ? { type: 'propose', key, value: ordinal + 1 } : { type: 'learn', key };
  return request;
}

interface Asked {
  readonly key: string;
  /** The proposed value, or null for a `learn` request. */
  readonly value: Json;
  readonly call: Call;
  /** The value in the reply: null if nothing was chosen, or undefined if there was no reply. */
  readonly decided: Json | undefined;
  /** Whether the request failed definitely. */
  readonly hasFailed: boolean;
}

function askedIn(call: Call): Asked {
  const { key, value = null } = call.request as Body & { readonly key: string; readonly value?: Json };
  const reply = call.reply as (Body & { readonly value?: Json }) | undefined;
  return { key, value, call, decided: reply?.value, hasFailed: reply?.type === 'error' };
}

/** Returns the violations of validity and agreement, comparing every pair of calls. */
export function findViolations(calls: readonly Call[]): readonly string[] {
  const all = calls.map(askedIn);
  const wrong: string[] = [];
  for (const { key, decided, call } of all) {
    if (decided === null || decided === undefined) continue;
    const ofKey = all.filter((other) => other.key === key);
    const proposed = ofKey.find(({ value }) => value === decided);
    if (proposed === undefined || proposed.hasFailed || proposed.call.invoked > call.completed) {
      wrong.push(`for key ${key}, ${decided} was decided but never proposed`);
    }
    for (const other of ofKey) {
      if (other.decided === undefined || other.decided === decided) continue;
      // "Nothing is decided" is valid unless the request started after a decision was returned.
      if (other.decided !== null || other.call.invoked > call.completed) {
        wrong.push(`for key ${key}, one reply was ${decided} and another was ${other.decided}`);
      }
    }
  }
  return wrong;
}
