/** A scenario's `hold`: its argument, its handle, and its effect on the scenario's outcome. */

import { shownTextOf } from '../../application/statements/shown-text.ts';
import { isRegExp } from '../../harness/diagnostics/any-realm.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { type HeldRequest, type Hold, type HoldOptions, holdTimeoutMsMax } from '../../harness/scenarios/hold.ts';
import type { ScenarioError } from '../../harness/scenarios/scenario-result.ts';
import { maskCredentials } from '../../harness/secrets/secrets.ts';
import type { Holds } from '../holds/holds.ts';
import type { RequestHold } from '../holds/request-hold.ts';
import { TestError } from './errors.ts';
import type { Outcome } from './outcome.ts';

const notReached = 'the hold was not reached';

const isText = (value: unknown): boolean => typeof value === 'string' && value.trim() !== '';

const optionRules: Readonly<Record<keyof HoldOptions, readonly [string, (value: unknown) => boolean]>> = {
  text: ['a non-empty string or a RegExp', (value) => isText(value) || isRegExp(value)],
  from: ['the name of a node or role', isText],
  to: ['the name of a node or role', isText],
  skip: ['a whole number from 0', (value) => Number.isInteger(value) && Number(value) >= 0],
  timeoutMs: [
    `a number from 1 to ${holdTimeoutMsMax}`,
    (value) => typeof value === 'number' && value >= 1 && value <= holdTimeoutMsMax,
  ],
};

function readOptions([match, ...others]: readonly unknown[]): HoldOptions {
  const example = "as in hold('COMMIT') or hold({ text: /^UPDATE/, from: 'app' })";
  if (others.length > 0) throw new TestError(`hold takes one argument, ${example}`);
  const options: HoldOptions = typeof match === 'string' || isRegExp(match) ? { text: match } : Object(match);
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(optionRules, name))
      throw new TestError(unknownName('hold option', name, Object.keys(optionRules)));
    const [expected, isValid] = optionRules[name as keyof HoldOptions];
    if (value !== undefined && !isValid(value)) throw new TestError(`the ${name} of a hold must be ${expected}`);
  }
  if ((options.text ?? options.from ?? options.to) === undefined) throw new TestError(`hold needs a match, ${example}`);
  return options;
}

export class ScenarioHolds {
  /** Whether the scenario has seen a node's request reach a hold. */
  hasStoppedNode = false;
  readonly #holds: Holds;
  readonly #own: RequestHold[] = [];

  constructor(holds: Holds) {
    this.#holds = holds;
  }

  /** Sets a hold. The result works as a handle whether or not it is awaited. Throws if the arguments are invalid. */
  add(args: readonly unknown[]): Hold & Promise<Hold> {
    const { timeoutMs, ...match } = readOptions(args);
    const hold = this.#holds.add({ match, timeoutMs });
    this.#own.push(hold);
    const reach = (): Promise<HeldRequest> => this.#reach(hold);
    const handle: Hold = {
      get reached() {
        return reach();
      },
      release: () => hold.end('before the scenario released it'),
    };
    const set = this.#holds.watch().then(() => handle);
    return Object.defineProperties(set, Object.getOwnPropertyDescriptors(handle)) as Hold & Promise<Hold>;
  }

  /** Releases the scenario's holds, but not those of the schedule. */
  releaseAll(when: string): void {
    for (const hold of this.#own.splice(0)) hold.end(when);
  }

  /**
   * Ends all holds. If one has not worked, the scenario ran in another order than its expectations assume, so it has neither
   * passed nor failed.
   */
  conclude(outcome: Outcome): Outcome {
    const when = 'before the scenario ended';
    this.releaseAll(when);
    this.#holds.endSchedule(when);
    const { problem } = this.#holds;
    if (problem === undefined) return outcome;
    const { kind, location } = (outcome.type === 'ok' ? {} : outcome.value) as ScenarioError;
    if (kind === 'test' || kind === 'prepare') return outcome;
    this.#holds.isProblemReported = true;
    const value = { kind: 'hold', ...(location && { location }) } satisfies ScenarioError;
    const hasOtherError = outcome.error !== undefined && outcome.error !== notReached;
    return { type: 'info', value, error: hasOtherError ? `${problem}. The scenario threw: ${outcome.error}` : problem };
  }

  async #reach(hold: RequestHold): Promise<HeldRequest> {
    // Only an error that is created before the wait has the scenario's line.
    const error = new Error(notReached);
    const request = await hold.reached();
    if (request === undefined) throw error;
    this.hasStoppedNode ||= request.from !== 'scenario';
    return { from: request.from, to: request.to, text: maskCredentials(shownTextOf(request)) };
  }
}
