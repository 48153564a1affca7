/** Runs a scenario as a source of requests. */

import { setTimeout as sleep } from 'node:timers/promises';
import { locationOf } from '../../../harness/diagnostics/error-location.ts';
import type { ScenarioContext } from '../../../harness/scenarios/scenario.ts';
import { defaultRole, type NamedNode, nodesNamed } from '../../../runtime/cluster/addresses.ts';
import { messageOf } from '../../../runtime/scenarios/outcome.ts';
import type { Sender } from './sender.ts';

const eventuallyMs = { limit: 60_000, firstPause: 100, pauseMax: 2000 };

const never = new Promise<never>(() => {});

const eventually: ScenarioContext['eventually'] = async (check, { withinMs = eventuallyMs.limit } = {}) => {
  const deadlineMs = performance.now() + withinMs;
  for (let pauseMs = eventuallyMs.firstPause; ; pauseMs = Math.min(2 * pauseMs, eventuallyMs.pauseMax)) {
    try {
      return await check();
    } catch (error) {
      if (performance.now() >= deadlineMs) throw error;
    }
    await sleep(pauseMs);
  }
};

const unavailable = (name: string) => (): never => {
  throw new Error(`races chooses the order and the faults itself, so its scenario cannot call ${name}`);
};

export const runScenario: Sender<'scenario'> = async (_, { scenario, context, nodes, urls, stopped }) => {
  try {
    await scenario({
      ...context,
      url: (name, path = '') => {
        const { role = defaultRole, url } = nodesNamed(nodes, name)[0] as NamedNode;
        return url ?? `${urls.get(role)}${path.replace(/^(?=[^/])/, '/')}`;
      },
      sql: (...args) => (stopped.aborted ? never : context.sql(...args)),
      prepare: async (work) => work(),
      eventually,
      hold: unavailable('hold'),
      inject: unavailable('inject'),
    });
    return undefined;
  } catch (error) {
    return [locationOf(error), messageOf(error)].filter(Boolean).join(': ');
  }
};
