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
  newest: { readonly invoked: number; readonly value: Value } | undefined;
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
  #valueCount = 0;

  /** Processes the next op, and returns a message if it is a stale read. Registers must start at nil. */
  onOp(op: Op): string | undefined {
    if (op.process === 'nemesis' || this.#valueCount > valuesMax) return undefined;
    const keyText = formatValue(op.key ?? null);
    const register = getOrInsert(this.#registers, keyText, () => ({ producers: new Map(), newest: undefined }));
    if (op.type === 'invoke') {
      this.#pending.set(op.process, { op, newest: register.newest });
      const written = writtenBy(op);
      if (written !== undefined) this.#recordAttempt(register, formatValue(written));
      return undefined;
    }
    const invoked = this.#pending.get(op.process);
    this.#pending.delete(op.process);
    if (invoked === undefined || op.type !== 'ok') return undefined;
    const violation = staleReadMessage(register, invoked, op);
    const written = writtenBy(invoked.op);
    if (written !== undefined) {
      const producer = register.producers.get(formatValue(written));
      if (producer !== undefined) producer.returned = op.index;
      if (invoked.op.index > (register.newest?.invoked ?? -1))
        register.newest = { invoked: invoked.op.index, value: written };
    }
    return violation;
  }

  #recordAttempt({ producers }: Register, value: string): void {
    const producer = producers.get(value);
    if (producer !== undefined) producer.attempts++;
    else {
      producers.set(value, { attempts: 1, returned: undefined });
      this.#valueCount++;
    }
  }
}

/** Returns the value that an op writes, or undefined if it is not a write or cas. */
function writtenBy({ f, value }: Op): Value | undefined {
  if (f === 'write') return value;
  return f === 'cas' && isArray(value) ? value[1] : undefined;
}

function staleReadMessage({ producers }: Register, { op, newest }: Pending, { value, node }: Op): string | undefined {
  const observed = op.f === 'read' ? value : op.f === 'cas' && isArray(op.value) ? op.value[0] : undefined;
  if (observed === undefined || newest === undefined) return undefined;
  const producer = producers.get(formatValue(observed));
  const isInitial = producer === undefined && observed === null;
  const isOverwritten =
    producer?.attempts === 1 && producer.returned !== undefined && producer.returned < newest.invoked;
  if (!isInitial && !isOverwritten) return undefined;
  const nodeName = op.node ?? node;
  const keyText = op.key === undefined ? '' : ` for key ${displayValue(op.key, 40)}`;
  return `${nodeName === undefined ? `process ${op.process}` : nodeName} saw the stale value ${displayValue(observed, 40)}${keyText} after it was overwritten by ${displayValue(newest.value, 40)}`;
}
