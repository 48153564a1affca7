/** Decides strings whose parts identify their writers, by reduction to a register. */
import type { Calls } from '../calls.ts';
import type { Decision } from '../model.ts';
import { ascending, findEarliest } from './earliest.ts';
import { type ParsedGets, parseGets } from './parse-gets.ts';
import { CAS, NO_WRITER, NOTHING_EXPECTED, READ, type RegisterCalls, WRITE } from './register-calls.ts';
import { RegisterChains } from './register-chains.ts';
import { NEVER, type Spans, spansOf } from './spans.ts';
import { type WrittenTexts, writtenTexts } from './written-texts.ts';

/**
 * Decides a string with get, put, and append. Returns undefined if the parts are ambiguous (see `parseGets`).
 *
 * A get's result reveals the last put and the order of the appends since. An observed append is therefore a cas from
 * the preceding string to the extended one. An unobserved append acts as a write of a unique value, because no get
 * returns its result and no observed append follows it. This gives a register with known sources (see
 * `RegisterChains`).
 *
 * If several calls append the same text, the answer is bracketed. The relaxed problem lets each occurrence be written
 * at any time between the first invocation and the last return of those calls, so a contradiction in it is conclusive,
 * though it may not be the earliest. The strict problem assigns each occurrence to the last call that could have
 * written it, so a linearization of it is conclusive.
 *
 * Time is linear in the calls and strings, plus sorting the written texts, with an extra logarithmic factor if the
 * calls are not linearizable.
 */
export function decideStrings(calls: Calls): Decision | undefined {
  const texts = writtenTexts(calls);
  if (texts === undefined) return undefined;
  const spans = spansOf(calls);
  const firstWriter = firstReturnedWriter(texts, spans);
  const parsed = parseGets(
    calls,
    texts,
    (call) => firstWriter >= 0 && spans.invoked[call]! > spans.returned[firstWriter]!,
  );
  if (parsed === undefined) return undefined;
  const isExact = parsed.repeated.length === 0;
  const timed = isExact ? { events: calls.events, ...spans } : relaxedEvents(calls, parsed);
  const firstObserver = firstObservers(parsed, timed);
  const register = { length: parsed.kind.length, kind: parsed.kind.slice(), source: parsed.source.slice(), ...timed };
  const chains = new RegisterChains(register);
  const contradictionBefore = (limit: number): readonly number[] | undefined => {
    // An append's position is known only once a get that observes it has returned.
    for (const part of parsed.observed) {
      const isKnown = timed.returned[firstObserver[part]!]! < limit;
      register.kind[part] = isKnown ? CAS : WRITE;
      register.source[part] = isKnown ? parsed.source[part]! : NOTHING_EXPECTED;
    }
    const core = chains.contradictionBefore(limit);
    return core?.flatMap((part) => (firstObserver[part] === -1 ? [part] : [part, firstObserver[part]!]));
  };
  const earliest = findEarliest(timed.returned, contradictionBefore);
  if (earliest === undefined) {
    const exact = isExact ? chains : new RegisterChains(strictProblem(calls, parsed, spans, firstObserver));
    if (!isExact && exact.contradictionBefore(NEVER) !== undefined) return undefined;
    return { linearizable: true, order: () => exact.linearization() };
  }
  const call = isExact ? calls.events[earliest.position]! >>> 1 : undefined;
  const core = ascending(withSources([...earliest.core, firstWriter], parsed));
  return { linearizable: false, core, ...(call === undefined ? {} : { call }) };
}

interface Timed extends Spans {
  readonly events: Int32Array;
}

/** Returns the first put or append to return, or -1. From then on the string is nonempty. */
function firstReturnedWriter({ writers }: WrittenTexts, { returned }: Spans): number {
  let first = -1;
  for (const call of writers) {
    if (returned[call] !== NEVER && (first < 0 || returned[call]! < returned[first]!)) first = call;
  }
  return first;
}

/** Returns, for each call and occurrence, the earliest-returning get that observes its part, or -1. */
function firstObservers({ kind, source, observed }: ParsedGets, { returned }: Spans): Int32Array {
  const firstObserver = new Int32Array(kind.length + 1).fill(-1);
  const observe = (part: number, get: number): void => {
    if (part >= 0 && (firstObserver[part] === -1 || returned[get]! < returned[firstObserver[part]!]!))
      firstObserver[part] = get;
  };
  for (let call = 0; call < kind.length; call++) if (kind[call] === READ) observe(source[call]!, call);
  for (let i = observed.length - 1; i >= 0; i--) observe(source[observed[i]!]!, firstObserver[observed[i]!]!);
  return firstObserver;
}

/**
 * Builds the events of the relaxed problem. The calls that append a repeated text are replaced by its occurrences, each of
 * which spans from their first invocation to their last return.
 */
function relaxedEvents(calls: Calls, { kind, repeated }: ParsedGets): Timed {
  const occurrencesOf = new Map<number, readonly number[]>();
  const startingAt = new Map<number, readonly number[]>();
  const pendingCounts = new Map<readonly number[], number>();
  for (const { calls: appends, occurrences } of repeated) {
    for (const call of appends) occurrencesOf.set(call, occurrences);
    startingAt.set(appends[0]!, occurrences);
    pendingCounts.set(occurrences, appends.length);
  }
  const events: number[] = [];
  for (const event of calls.events) {
    const call = event >>> 1;
    const occurrences = occurrencesOf.get(call);
    if (occurrences === undefined) events.push(event);
    else if ((event & 1) === 0) for (const occurrence of startingAt.get(call) ?? []) events.push(occurrence * 2);
    else {
      const remaining = pendingCounts.get(occurrences)! - 1;
      pendingCounts.set(occurrences, remaining);
      if (remaining === 0) for (const occurrence of occurrences) events.push(occurrence * 2 + 1);
    }
  }
  const timed = { length: kind.length, events: Int32Array.from(events) };
  return { ...timed, ...spansOf(timed) };
}

/**
 * Builds the strict problem. Starting with the occurrence observed last, assigns each occurrence the latest unused call invoked
 * before that observation. An occurrence without such a call gets the source NO_WRITER.
 */
function strictProblem(
  { length, events }: Calls,
  { kind, source, observed, repeated }: ParsedGets,
  spans: Spans,
  firstObserver: Int32Array,
): RegisterCalls {
  const callOf = new Int32Array(kind.length + 1).map((_, node) => (node < length ? node : NO_WRITER));
  callOf[kind.length] = length;
  const register = { length, kind: kind.slice(0, length), source: source.slice(0, length), events, ...spans };
  const observedAt = (occurrence: number): number => spans.returned[firstObserver[occurrence]!]!;
  for (const { calls, occurrences } of repeated) {
    for (const call of calls) register.kind[call] = WRITE;
    let lastUnused = calls.length - 1;
    for (const occurrence of occurrences.slice().sort((a, b) => observedAt(b) - observedAt(a))) {
      while (lastUnused >= 0 && spans.invoked[calls[lastUnused]!]! > observedAt(occurrence)) lastUnused--;
      if (lastUnused >= 0) callOf[occurrence] = calls[lastUnused--]!;
    }
  }
  for (const part of observed) {
    const call = callOf[part]!;
    if (call < 0) continue;
    register.kind[call] = CAS;
    register.source[call] = source[part]!;
  }
  for (let call = 0; call < length; call++) {
    const from = register.source[call]!;
    if (from >= 0) register.source[call] = callOf[from]!;
  }
  return register;
}

/** Adds the core's transitive sources, and replaces occurrences with all calls that appended their text. */
function withSources(core: readonly number[], { kind, source, repeated }: ParsedGets): readonly number[] {
  const closure = new Set(core.filter((call) => call >= 0));
  for (const call of closure) if (source[call]! >= 0 && source[call]! < kind.length) closure.add(source[call]!);
  for (const { calls, occurrences } of repeated) {
    if (!occurrences.some((occurrence) => closure.delete(occurrence))) continue;
    for (const occurrence of occurrences) closure.delete(occurrence);
    for (const call of calls) closure.add(call);
  }
  return [...closure];
}
