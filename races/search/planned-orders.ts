/** Derives all orders of a pair from its form and its serial runs. */

import { forms } from '../model/forms.ts';
import type { HoldPoint } from '../model/results.ts';
import type { Background } from '../model/trial.ts';
import { withEquivalentsPostponed } from './equivalent-orders.ts';
import {
  commitsOf,
  interruptionsOf,
  jobHoldsOf,
  jobInterruptionsOf,
  ordersOf,
  pausesOf,
  type StagedOrder,
  standInResponsesOf,
} from './orders.ts';
import type { Pair } from './pairs.ts';
import type { SerialRuns } from './serial-runs.ts';

const orderOf = (...holds: HoldPoint[]): StagedOrder => ({ stage: 'first-writes', first: 0, copies: 1, holds });

async function interruptionOrders(
  { form, first }: Pair,
  serial: SerialRuns,
  { sites }: Background,
): Promise<readonly StagedOrder[]> {
  if (form === 'pause') return pausesOf(first.statements).map((hold) => orderOf(hold));
  if (first.job !== undefined) return jobInterruptionsOf({ ...first, job: first.job }).map((hold) => orderOf(hold));
  const statements = (await serial.statementsOf(0)).filter(
    ({ site }) => !sites.includes(site) || first.statements.some((each) => each.site === site),
  );
  if (form === 'lost-response') {
    // Stripe's client for Node.js hides one reset by a safe retry, so the application's own retry needs two.
    return standInResponsesOf(statements, first.changes).flatMap((hold) => [
      orderOf(hold),
      orderOf(hold, { ...hold, skip: 0 }),
    ]);
  }
  const points = form === 'job' ? jobHoldsOf(statements) : interruptionsOf(statements);
  return (points.length > 0 ? points : commitsOf(statements).slice(0, 1)).map((hold) => orderOf(hold));
}

async function interleavings(pair: Pair, serial: SerialRuns): Promise<readonly StagedOrder[]> {
  const { form, expectsOnce } = pair;
  const orders: StagedOrder[] = [];
  // A clean-up shows its harm most plainly if it runs while the request is held.
  const starters = pair.first.job?.precedesTrigger ? [1, 0] : [0, 1];
  for (const first of form === 'pair' ? starters : [0]) {
    const { brokenRules } = await serial.inOrder([first, 1 - first]);
    if (brokenRules !== undefined || expectsOnce) orders.unshift({ ...orderOf(), first });
    orders.push(...ordersOf(first, await serial.statementsOf(first), await serial.statementsOf(1 - first)));
  }
  if (pair.first.job !== undefined || expectsOnce) return orders;
  return withEquivalentsPostponed(orders, [await serial.courseOf(0), await serial.courseOf(1)]);
}

/** An order without a hold runs the two one after the other. */
export async function plannedOrdersOf(
  pair: Pair,
  serial: SerialRuns,
  background: Background,
): Promise<readonly StagedOrder[]> {
  const { participants, isConcurrent } = forms[pair.form];
  if (participants === 1) return interruptionOrders(pair, serial, background);
  return isConcurrent && !(pair.expectsOnce && pair.first.job) ? interleavings(pair, serial) : [orderOf()];
}
