/** Chooses the runs in which Go programs get one processor, with which they make a third fewer system calls. */

import { specOptions, withDefaultOptions } from '../../harness/options/spec-options.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { randomStream } from '../../harness/support/random.ts';
import { allEntriesOf } from '../space/site-schedules.ts';

/** Some races may need goroutines that run in parallel. */
const unchangedOneIn = 8;

/** Other goroutines must be free to overtake a stalled one. */
const hasStalls = (spec: TestSpec): boolean =>
  spec.nemesis.includes('stall') || allEntriesOf(spec).some(({ fault }) => fault.f === 'stall');

/** The choice follows the boot seed, because each value needs a checkpoint of its own. */
export function withOneGoProcessor(spec: TestSpec): TestSpec {
  const { bootSeed = spec.seed } = specOptions(spec);
  const isUnchanged = randomStream(bootSeed, 'Go processors').chance(1, unchangedOneIn);
  return isUnchanged || hasStalls(spec) ? spec : withDefaultOptions(spec, { gomaxprocs: 1 });
}
