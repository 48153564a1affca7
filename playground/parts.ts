/** The playground's registry: the simulator, plus the built-in and custom targets, workloads, and nemeses. */

import { withCustomParts } from '../harness/run/custom-parts.ts';
import { indexTargets } from '../harness/systems/target-kind.ts';
import { nemeses } from '../nemesis/index.ts';
import { services } from '../node-contract/services/index.ts';
import { withAnyOrder } from '../runtime/sim/any-order/any-order.ts';
import { simRuntime } from '../runtime/sim/timed/runtime.ts';
import { targets } from '../targets/reference/index.ts';
import { workloads } from '../workloads/index.ts';
import { loadCustomParts } from './custom-parts.ts';

export const simulator = withAnyOrder(simRuntime());

export const registry = withCustomParts(
  {
    targets: indexTargets(targets.values()),
    services,
    workloads,
    nemeses,
    runtimes: new Map([['sim', async () => simulator]]),
  },
  loadCustomParts(),
);
