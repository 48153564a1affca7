/** The shared model for queues, stacks, and bags, which differ only in which element may be removed next. */

import { withArticle } from '../../history/display.ts';
import { formatValue } from '../../history/value.ts';
import { ALWAYS, type Automaton, ILLEGAL, type Problem, UNCONSTRAINED } from './automaton.ts';
import { type Calls, CRASHED, RETURNED } from './calls.ts';
import { LastReturns, NEVER_OBSERVED } from './last-returns.ts';
import { type Decision, type Model, ModelMismatch, unknownOp, type Words } from './model.ts';
import { OpNumbers } from './op-numbers.ts';
import { isEmptyMarker } from './polynomial/elements.ts';
import { spansOf } from './polynomial/spans.ts';
import { findUnproduced } from './polynomial/unproduced.ts';
import { allRules, type Rules } from './search-rules.ts';
import { ValueNumbers } from './value-numbers.ts';

/** The call inserted an element. */
export const PUT = 0;
/** The call removed a known element. */
export const TAKE = 1;
/** The call found the collection empty. */
export const FOUND_EMPTY = 2;
/** A crashed take, which may have removed any available element. Finding none is the same as not taking effect. */
export const TAKE_ANY = 3;

/** The names of a collection and its ops. */
export interface CollectionNames {
  readonly model: string;
  readonly collection: string;
  /** The name of the insert op, and its past tense. */
  readonly put: string;
  readonly putPastTense: string;
  readonly take: string;
  readonly takePastTense: string;
}

/** A collection's states and elements, both numbered from 0. State 0 is the empty collection. */
export interface CollectionStates {
  put(state: number, element: number): number;
  /** Returns the state without the element, or ILLEGAL if that element cannot be removed next. */
  take(state: number, element: number): number;
  /** Returns the state without the next element (an arbitrary one if unordered), or ILLEGAL if it is empty. */
  takeAny(state: number): number;
  /** Returns the first `limit` elements, in removal order if there is one, and the total count. */
  elements(state: number, limit: number): { readonly listed: readonly number[]; readonly count: number };
}

export interface CollectionKind {
  readonly names: CollectionNames;
  readonly summary: string;
  /** Whether elements must be removed in a fixed order. */
  readonly ordered: boolean;
  states(elements: number): CollectionStates;
  /** The polynomial algorithm for histories in which each element is inserted once. */
  readonly decide: (calls: Calls) => Decision | undefined;
}

/** The kind and element of each call on a collection. */
export interface CollectionCalls {
  readonly kind: Int8Array;
  /** The element's number, or -1 if the kind has no element. */
  readonly element: Int32Array;
  readonly elements: ValueNumbers;
}

const empty = 0;

/** The maximum number of elements in a state's description. */
const listedMax = 20;

export function collectionModel({ names, summary, ordered, states, decide }: CollectionKind): Model {
  const words = wordsOf(names);
  const supportsAll = ({ f, input }: Calls): boolean =>
    f.every((name, call) => name === names.take || (name === names.put && !isEmptyMarker(input[call]!)));
  return {
    name: names.model,
    summary,
    options: {},
    fs: [names.put, names.take],
    words,
    compile: (calls, rules = allRules) => compile(calls, collectionCallsOf(calls, names), ordered, states, rules),
    decide: (calls) => decide(calls) ?? (supportsAll(calls) ? findUnproduced(calls, words) : undefined),
  };
}

/**
 * Classifies the calls. A take that returns nil or `empty` found the collection empty, so neither value can be an
 * element.
 *
 * @throws ModelMismatch if a call is not a valid op on the collection
 */
export function collectionCallsOf(calls: Calls, { model, put, take }: CollectionNames): CollectionCalls {
  const { length } = calls;
  const elements = new ValueNumbers();
  const kind = new Int8Array(length);
  const element = new Int32Array(length).fill(-1);
  for (let call = 0; call < length; call++) {
    const f = calls.f[call]!;
    const input = calls.input[call]!;
    const output = calls.output[call]!;
    if (f === put) {
      if (isEmptyMarker(input)) {
        const index = calls.invocation[call]!;
        const description = `op ${index} is ${withArticle(put)} of ${formatValue(input)}`;
        throw new ModelMismatch(
          index,
          `${description}, but that value is reserved for a ${take} that finds nothing; use another value`,
        );
      }
      kind[call] = PUT;
      element[call] = elements.of(input);
    } else if (f !== take) {
      throw unknownOp(calls, call, model, [put, take]);
    } else if (calls.fate[call] === CRASHED) {
      kind[call] = TAKE_ANY;
    } else if (isEmptyMarker(output)) {
      kind[call] = FOUND_EMPTY;
    } else {
      kind[call] = TAKE;
      element[call] = elements.of(output);
    }
  }
  return { kind, element, elements };
}

/**
 * Compiles the calls. Crashed ops can be dropped, entirely or after the position in `matters`, in these cases:
 * - A crashed put of an element that no later take returns. Removing it, along with any crashed take of its element,
 *   changes no other result: while the element was present, it blocked no take and nothing found the collection empty.
 * - A crashed take after which no take returns. Only puts and crashed takes follow, and they do not depend on it.
 * - In an unordered collection, a crashed take after which nothing finds the collection empty, because an extra element
 *   blocks no op. If nothing ever finds it empty, a put of an element that no take returns is irrelevant too.
 *
 * In an unordered collection it does not matter which element a crashed take removes. Such takes can all be moved to
 * just before the next empty result, where together they remove everything.
 *
 * With `mergeUnobserved`, elements that no take returns share one number, because no op can distinguish them. This does
 * not depend on real-time order.
 */
function compile(
  calls: Calls,
  { kind, element, elements }: CollectionCalls,
  ordered: boolean,
  states: CollectionKind['states'],
  rules: Rules,
): Problem {
  const { length } = calls;
  const returns = spansOf(calls).returned;
  const lastTake = new LastReturns(elements.count);
  const lastObservation = new LastReturns(FOUND_EMPTY + 1);
  for (let call = 0; call < length; call++) {
    const returnedAt = returns[call]!;
    if (kind[call] === TAKE) lastTake.observe(element[call]!, returnedAt);
    if (kind[call] === TAKE || kind[call] === FOUND_EMPTY) lastObservation.observe(TAKE, returnedAt);
    if (kind[call] === FOUND_EMPTY) lastObservation.observe(FOUND_EMPTY, returnedAt);
  }
  const takeObservableUntil = lastObservation.of(ordered ? TAKE : FOUND_EMPTY);
  const isAnyPutObservable = ordered || lastObservation.of(FOUND_EMPTY) !== NEVER_OBSERVED;
  const untakenId = elements.placeholder('an element that was never taken');

  const ops = new OpNumbers();
  const op = new Int32Array(length).fill(UNCONSTRAINED);
  const lastRelevant: number[] = [];
  for (let call = 0; call < length; call++) {
    const elementId = element[call]!;
    const isUntaken = kind[call] === PUT && lastTake.of(elementId) === NEVER_OBSERVED;
    const observableUntil = kind[call] === PUT ? lastTake.of(elementId) : takeObservableUntil;
    if (rules.dropUnobservable) {
      if (isUntaken && !isAnyPutObservable) continue;
      if (calls.fate[call] === CRASHED && observableUntil === NEVER_OBSERVED) continue;
    }
    op[call] = ops.of(kind[call]!, isUntaken && rules.mergeUnobserved ? untakenId : elementId);
    lastRelevant[op[call]!] = observableUntil;
  }
  const automaton = new CollectionAutomaton(ops, states(elements.count), elements, ordered);
  const observableUntilByOp = new Int32Array(ops.count).fill(ALWAYS);
  if (rules.dropUnobservable) observableUntilByOp.set(lastRelevant);
  return { automaton, op, matters: observableUntilByOp, events: calls.events };
}

class CollectionAutomaton implements Automaton {
  readonly initial = empty;
  private readonly opNumbers: OpNumbers;
  private readonly states: CollectionStates;
  private readonly names: ValueNumbers;
  private readonly ordered: boolean;

  constructor(ops: OpNumbers, states: CollectionStates, names: ValueNumbers, ordered: boolean) {
    this.opNumbers = ops;
    this.states = states;
    this.names = names;
    this.ordered = ordered;
  }

  get ops(): number {
    return this.opNumbers.count;
  }

  step(state: number, op: number): number {
    switch (this.opNumbers.kind(op)) {
      case PUT:
        return this.states.put(state, this.opNumbers.argument(op));
      case TAKE:
        return this.states.take(state, this.opNumbers.argument(op));
      case FOUND_EMPTY:
        return state === empty ? state : ILLEGAL;
      default:
        return this.states.takeAny(state);
    }
  }

  readOnly(op: number): boolean {
    return this.opNumbers.kind(op) === FOUND_EMPTY;
  }

  total(op: number): boolean {
    return this.opNumbers.kind(op) === PUT;
  }

  overwrites(_op: number): boolean {
    return false;
  }

  describe(state: number): string {
    if (state === empty) return 'nothing';
    const { listed, count } = this.states.elements(state, listedMax);
    const texts = listed.map((element) => this.names.describe(element));
    if (count > listed.length) texts.push(`… ${count - listed.length} more`);
    return this.ordered ? `[${texts.join(' ')}]` : `{${texts.join(' ')}}`;
  }
}

function wordsOf({ collection, put, putPastTense, take, takePastTense }: CollectionNames): Words {
  const foundEmpty = (calls: Calls, call: number): boolean => isEmptyMarker(calls.output[call]!);
  return {
    noun(calls, call) {
      if (calls.f[call] === put) return `${put} of ${formatValue(calls.input[call]!)}`;
      if (calls.fate[call] === CRASHED) return take;
      return foundEmpty(calls, call) ? `${take} that found nothing` : `${take} of ${formatValue(calls.output[call]!)}`;
    },
    past(calls, call) {
      if (calls.f[call] === put) return `${putPastTense} ${formatValue(calls.input[call]!)}`;
      return foundEmpty(calls, call)
        ? `found the ${collection} empty`
        : `${takePastTense} ${formatValue(calls.output[call]!)}`;
    },
    expects(calls, call) {
      if (calls.f[call] === put || calls.fate[call] !== RETURNED || foundEmpty(calls, call)) return undefined;
      return calls.output[call]!;
    },
    leaves: (calls, call) => (calls.f[call] === put ? calls.input[call]! : undefined),
  };
}
