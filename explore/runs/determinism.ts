/** Detects nondeterministic nodes. A run can be replayed only if the seed determines everything that the nodes do. */
import type { NativeTranscript } from '../../harness/results/execution.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { leaks } from '../../harness/systems/native-leaks.ts';
import { displayTime, displayValue } from '../../history/display.ts';
import { encodeOp } from '../../history/jsonl.ts';
import type { Op } from '../../history/op.ts';
import type { Violation } from './violation.ts';

/** One run of a Node.js program in this many is repeated. */
export const repeatOneIn = 20;

const stateMachineRule = 'a node must not use the system clock, random numbers, or state outside the node';
const programRule =
  'the simulator does not control randomness inside OpenSSL, such as RSA keys, or changes to built-in prototypes';
const scenarioRule = 'a scenario must not keep state between runs';
const nativeRule = 'the simulator does not control real files that change';

/** @param evidence the evidence, as a clause */
export const notDeterministic = (
  evidence: string,
  spec: Pick<TestSpec, 'simulator' | 'isScenario'> = {},
): Violation => ({
  checker: 'determinism',
  kind: '',
  reason: spec.isScenario
    ? `the test is not deterministic: ${evidence}; ${scenarioRule}, and ${programRule}`
    : `the nodes are not deterministic: ${evidence}; ${spec.simulator === undefined ? stateMachineRule : programRule}`,
  isVisible: false,
});

/** Compares two histories of the same spec and reports their first difference. Returns undefined if they are equal. */
export function firstDifference(first: readonly Op[], second: readonly Op[], spec?: TestSpec): Violation | undefined {
  for (let line = 0; line < Math.max(first.length, second.length); line++) {
    const [a, b] = [first[line], second[line]];
    if (a !== undefined && b !== undefined && encodeOp(a) === encodeOp(b)) continue;
    // Times that differ by too little to show in the rounded form are printed in nanoseconds.
    const time = a && b && displayTime(a.time) === displayTime(b.time) && a.time !== b.time ? inNs : displayTime;
    const [one, other] = [a, b].map((op) =>
      op === undefined ? 'no more ops' : `${describeOp(op)} at ${time(op.time)}`,
    );
    return notDeterministic(
      `two runs with the same seed differ at line ${line + 1} of the history, where the first has ${one} and the second has ${other}`,
      spec,
    );
  }
  return undefined;
}

/** Compares the native programs of two runs of one spec, and names the first system call that differs. */
export function transcriptDifference(first?: NativeTranscript, second?: NativeTranscript): Violation | undefined {
  if (first === undefined || second === undefined) return undefined;
  if (first.schedule === second.schedule && first.output === second.output) return undefined;
  const how = first.schedule === second.schedule ? 'the bytes that they sent' : firstCallDifference(first, second);
  const leakRule = first.leak && `${leaks[first.leak].description}, so a program that uses it does not repeat`;
  const rules = leakRule === undefined ? nativeRule : `${leakRule}, and ${nativeRule}`;
  const reason = `the nodes are not deterministic: two runs with the same seed differ in ${how}; ${rules}`;
  return { ...notDeterministic(how), reason };
}

function* callsOf({ steps, callNames }: NativeTranscript): Generator<readonly [call: string, timeNs: number]> {
  for (const [node, timeNs, calls] of steps) {
    const field = (at: number): number => calls.charCodeAt(at) + 256 * calls.charCodeAt(at + 1);
    for (let at = 0; at < calls.length; at += 4)
      yield [`${callNames[field(at)]} in thread ${field(at + 2)} of ${node}`, timeNs];
  }
}

function firstCallDifference(first: NativeTranscript, second: NativeTranscript): string {
  const others = callsOf(second);
  for (const [call, timeNs] of callsOf(first)) {
    const [other = 'no further call'] = others.next().value ?? [];
    if (other !== call)
      return `a system call ${displayTime(timeNs)} after the start, where the first has ${call} and the second has ${other}`;
  }
  return 'the times of their system calls';
}

const inNs = (ns: number): string => `${ns} ns`;

function describeOp({ process, type, f, key, value, node, error }: Op): string {
  const what = [
    type,
    f,
    displayValue(error ?? value),
    ...(key === undefined ? [] : [`of key ${displayValue(key)}`]),
  ].join(' ');
  return process === 'nemesis' ? `"${what}" by the nemesis` : `"${what}" by process ${process} on ${node}`;
}
