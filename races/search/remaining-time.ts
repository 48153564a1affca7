/** Estimates the time that a search still needs, from its speed so far. */

export interface Pace {
  readonly elapsedMs: number;
  /** The part of that time that went into the serial runs from which orders are planned. */
  readonly planningMs: number;
  readonly limitMs: number;
  readonly pairsPlanned: number;
  readonly pairsUnplanned: number;
  /** The orders of the planned pairs. */
  readonly ordersDone: number;
  readonly ordersLeft: number;
}

/** The first orders also pay for checkpoints. */
const ordersDoneMin = 3;

/** Returns undefined while there is too little evidence, and 0 if only confirmations remain. */
export function remainingMsOf(pace: Pace): number | undefined {
  const { elapsedMs, planningMs, limitMs, pairsPlanned, pairsUnplanned, ordersDone, ordersLeft } = pace;
  if (elapsedMs >= limitMs) return 0;
  if (ordersDone < ordersDoneMin) return undefined;
  const orderMs = (elapsedMs - planningMs) / ordersDone;
  const pairMs = (planningMs + (ordersDone + ordersLeft) * orderMs) / pairsPlanned;
  return Math.ceil(Math.min(limitMs - elapsedMs, ordersLeft * orderMs + pairsUnplanned * pairMs));
}
