/** Masks the parts of a run that can quote the system under test. The keys and values of clients' ops stay exact for the checkers. */

import { History } from '../../history/history.ts';
import { encodeOp } from '../../history/jsonl.ts';
import type { Op } from '../../history/op.ts';
import type { Results } from '../results/results.ts';
import { maskOutput, secretMask, withOutputMasked } from '../secrets/secrets.ts';
import { maskedSettings } from '../secrets/spec-secrets.ts';
import { isFaultOp } from '../spec/fault.ts';
import { orUndefined } from '../support/or-undefined.ts';

const quotingFields = [
  ...(['checkers', 'headline', 'warnings', 'errorsWithoutFaults', 'skippedChecks', 'cause', 'crashWindow'] as const),
  ...(['logComparison', 'unsyncedWrites', 'clusterTrace', 'quotes', 'gaps'] as const),
];

export function maskedResults(results: Results, mask = maskOutput): Results {
  const quoting = quotingFields.filter((field) => field in results).map((field) => [field, results[field]]);
  return { ...results, ...withOutputMasked(Object.fromEntries(quoting), mask) };
}

/** Checkers read these errors, so they stay even if a test's password is such a word. */
const isErrorCode = (error: unknown): boolean =>
  error === 'timeout' || (typeof error === 'string' && /^[a-z]+(?:-[a-z]+)+$/.test(error));

/** Masks an op's error, and the details of a scenario's failure. Returns the same op if it has no secret. */
export function withErrorMasked(op: Op, isScenario = false): Op {
  if (op.error === undefined || isErrorCode(op.error)) return op;
  const error = withOutputMasked(op.error);
  const value = isScenario && op.process !== 'nemesis' ? withOutputMasked(op.value) : op.value;
  return error === op.error && value === op.value ? op : { ...op, error, value };
}

/** Masks the settings of an upgrade, and the errors of operations. Returns the same op if it has no secret. */
export function withFaultMasked(op: Op): Op {
  if (!isFaultOp(op)) return op;
  const fault = op.value;
  if (fault.f === 'end-operations') {
    const value = withOutputMasked(fault);
    return value === fault ? op : { ...op, value };
  }
  if (!('to' in fault) || typeof fault.to !== 'string') return op;
  const to = maskedSettings(fault.to);
  return to === fault.to ? op : { ...op, value: { ...fault, to } };
}

/** Returns the history as it may be stored, which is the same object if it has no secret. */
export function maskedHistory(history: History, isScenario = false): History {
  const masked = (op: Op): Op => withFaultMasked(withErrorMasked(op, isScenario));
  for (let line = 0; line < history.length; line++) {
    if (history.isClient(line) && history.error(line) === undefined) continue;
    const op = history.op(line);
    if (masked(op) !== op) return History.from([...history.ops()].map(masked));
  }
  return history;
}

function matchesText(masked: string, text: string): boolean {
  const [first = '', ...others] = masked.split(secretMask);
  const last = others.pop();
  if (last === undefined || !text.startsWith(first)) return masked === text;
  let end = first.length;
  for (const part of others) {
    const start = text.indexOf(part, end);
    if (start < 0) return false;
    end = start + part.length;
  }
  return text.slice(end).endsWith(last);
}

function matchesData(masked: unknown, data: unknown): boolean {
  if (typeof masked === 'string' && typeof data === 'string')
    return matchesText(masked, data) || matchesText(masked, maskOutput(data));
  if (typeof masked !== 'object' || typeof data !== 'object' || !masked || !data) return masked === data;
  return Object.keys({ ...masked, ...data }).every((key) =>
    matchesData(Reflect.get(masked, key), Reflect.get(data, key)),
  );
}

/** Whether a line of a stored history is this op. A mask matches any text, because a replay may not learn the same secrets. */
export function isStoredAs(op: Op, line: string): boolean {
  const encoded = encodeOp(op);
  const mayBeMasked = line.includes(secretMask) && (op.error !== undefined || isFaultOp(op));
  return (
    line === encoded ||
    (mayBeMasked &&
      matchesData(
        orUndefined(() => JSON.parse(line)),
        JSON.parse(encoded),
      ))
  );
}
