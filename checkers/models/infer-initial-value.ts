/** Infers a register's unknown initial value from its calls. */

import { Literal, type Value } from '../../history/value.ts';
import { ALWAYS } from './automaton.ts';
import { type Calls, REFUSED, RETURNED } from './calls.ts';
import { spansOf } from './polynomial/spans.ts';
import { registerWords } from './register-wording.ts';
import { ValueNumbers } from './value-numbers.ts';

/**
 * A placeholder for an initial value that no call observed. Its name is not a valid EDN symbol, so it cannot collide.
 */
const unobservedValue = new Literal('an unknown value');

export interface InferredInitialValue {
  /** The initial value or an equivalent one. Undefined if it depends on which of several calls is linearized first. */
  readonly value: Value | undefined;
  /** Whether `value` is certain, because a returned call observed it and no call writes it. */
  readonly isCertain: boolean;
  /** The calls that the inference depends on. */
  readonly witnesses: readonly number[];
  /** The position of the event by which the initial value has certainly been overwritten. */
  readonly overwrittenAt: number;
}

/**
 * Infers the initial value in linear time. Only calls invoked before the first write returned can observe it.
 * - If there are no such calls, the value is irrelevant.
 * - If one of them observed a value that no call writes, that is the initial value.
 * - If they all observed the same value, it is safe to assume that one, because no call could have observed any other.
 *
 * `inRealTime` says whether the order must respect real time. If not, any call can observe the initial value.
 */
export function inferInitialValue(calls: Calls, nilReadIsUnknown: boolean, inRealTime: boolean): InferredInitialValue {
  const { length, fate } = calls;
  const { invoked: invokedAt, returned: returns } = spansOf(calls);
  const values = new ValueNumbers();
  const written = new Set<number>();
  let overwriter = -1;
  let overwrittenAt = ALWAYS;
  for (let call = 0; call < length; call++) {
    const writtenValue = registerWords.leaves!(calls, call);
    if (writtenValue === undefined) continue;
    const valueId = values.of(writtenValue);
    const expected = registerWords.expects!(calls, call);
    if (expected !== undefined && values.of(expected) === valueId) continue;
    written.add(valueId);
    if (!inRealTime || fate[call] !== RETURNED || returns[call]! >= overwrittenAt) continue;
    overwrittenAt = returns[call]!;
    overwriter = call;
  }

  const overwriters = overwriter < 0 ? [] : [overwriter];
  let observed: Value | undefined;
  let isRefused = false;
  let isAmbiguous = false;
  for (let call = 0; call < length; call++) {
    if (invokedAt[call]! >= overwrittenAt) continue;
    if (fate[call] === REFUSED) isRefused = true;
    const expected = registerWords.expects!(calls, call);
    if (expected === undefined || (nilReadIsUnknown && expected === null && calls.f[call] === 'read')) continue;
    const valueId = values.of(expected);
    if (fate[call] === RETURNED && !written.has(valueId)) {
      return { value: expected, isCertain: true, witnesses: [call, ...overwriters], overwrittenAt };
    }
    if (observed !== undefined && values.of(observed) !== valueId) isAmbiguous = true;
    observed = expected;
  }
  const uncertain = { isCertain: false, witnesses: overwriters, overwrittenAt };
  if (observed === undefined) return { value: unobservedValue, ...uncertain };
  return { value: isAmbiguous || isRefused ? undefined : observed, ...uncertain };
}
