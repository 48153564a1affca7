/**
 * A cheap online check for stale reads: ops that observe a register value that was certainly overwritten before they
 * began. It misses most other violations but has no false positives, so the full check always agrees with it.
 *
 * A value counts as overwritten only if exactly one op tried to write it, and that op returned before the newer write
 * began.
 */

import { displayValue } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import { formatValue, isArray, type Value } from '../../history/value.ts';
import { getOrInsert } from '../group-by.ts';

interface Producer {
  attempts: number;
  /** The line at which the write returned. Meaningful only if `attempts` is 1. */
  returned: number | undefined;
}

interface Register {
  readonly producers: Map<string, Producer>;
  /** The completed write that was invoked last. */
  newest: { readonly begun: number; readonly value: Value } | undefined;
}

interface Pending {
  readonly op: Op;
  readonly newest: Register['newest'];
}

/** The check stops after this many distinct values, and leaves the rest of the run to the full check. */
const valuesMax = 2_000_000;

export class StaleReadDetector {
  readonly #registers = new Map<string, Register>();
  readonly #pending = new Map<Op['process'], Pending>();
  #values = 0;

  /** Processes the next op, and returns a message if it is a stale read. Registers must start at nil. */
  onOp(op: Op): string | undefined {
    if (op.process === 'nemesis' || this.#values > valuesMax) return undefined;
    const name = formatValue(op.key ?? null);
    const register = getOrInsert(this.#registers, name, () => ({ producers: new Map(), newest: undefined }));
    if (op.type === 'invoke') {
      this.#pending.set(op.process, { op, newest: register.newest });
      const left = writtenBy(op);
      if (left !== undefined) this.#recordAttempt(register, formatValue(left));
      return undefined;
    }
    const begun = this.#pending.get(op.process);
    this.#pending.delete(op.process);
    if (begun === undefined || op.type !== 'ok') return undefined;
    const wrong = contradiction(register, begun, op);
    const left = writtenBy(begun.op);
    if (left !== undefined) {
      const producer = register.producers.get(formatValue(left));
      if (producer !== undefined) producer.returned = op.index;
      if (begun.op.index > (register.newest?.begun ?? -1)) register.newest = { begun: begun.op.index, value: left };
    }
    return wrong;
  }

  #recordAttempt({ producers }: Register, value: string): void {
    const producer = producers.get(value);
    if (producer !== undefined) producer.attempts++;
    else {
      producers.set(value, { attempts: 1, returned: undefined });
      this.#values++;
    }
  }
}

/** Returns the value that an op writes, or undefined if it is not a write or cas. */
function writtenBy({ f, value }: Op): Value | undefined {
  if (f === 'write') return value;
  return f === 'cas' && isArray(value) ? value[1] : undefined;
}

function contradiction({ producers }: Register, { op, newest }: Pending, { value, node }: Op): string | undefined {
  const seen = op.f === 'read' ? value : op.f === 'cas' && isArray(op.value) ? op.value[0] : undefined;
  if (seen === undefined || newest === undefined) return undefined;
  const producer = producers.get(formatValue(seen));
  const isInitial = producer === undefined && seen === null;
  const isOver = producer?.attempts === 1 && producer.returned !== undefined && producer.returned < newest.begun;
  if (!isInitial && !isOver) return undefined;
  const on = op.node ?? node;
  const of = op.key === undefined ? '' : ` for key ${displayValue(op.key, 40)}`;
  return `${on === undefined ? `process ${op.process}` : on} saw the stale value ${displayValue(seen, 40)}${of} after it was overwritten by ${displayValue(newest.value, 40)}`;
}
