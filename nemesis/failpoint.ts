/** Stalls and errors at single system calls. Each fault arms a failpoint on some nodes, which fires at most once on each. */

import type { Nemesis } from '../harness/parts/test-parts.ts';
import type { CallFault } from '../harness/spec/fault.ts';
import { anyFileCall, errorsOfCall } from '../harness/spec/system-calls.ts';
import type { Random } from '../harness/support/random.ts';
import { alternating } from './alternating.ts';
import { readFaultTargets } from './fault-targets.ts';
import { chooseMagnitude } from './magnitude.ts';

type Failpoint = Pick<CallFault, 'nodes' | 'call' | 'skip'>;

const frequentCalls = [anyFileCall, 'sync', 'write', 'send', 'receive'];
const rareCalls = ['rename', 'unlink', 'open', 'accept', 'connect'];

/** Every server sends and receives, so those calls come first. A short run would otherwise often test nothing. */
function chooseCall(random: Random, isFirst: boolean): Omit<Failpoint, 'nodes'> {
  if (isFirst) return { call: random.pick(['send', 'receive']), skip: 0 };
  if (random.chance(1, 5)) return { call: random.pick(rareCalls), skip: 0 };
  return { call: random.pick(frequentCalls), skip: chooseMagnitude(random, 3) - 1 };
}

const failpointNemesis = (
  f: CallFault['f'],
  metadata: Pick<Nemesis, 'name' | 'summary'>,
  faultAt: (point: Failpoint, random: Random) => CallFault,
): Nemesis =>
  alternating(f, { ...metadata, onRequest: true }, (setting) => {
    const targets = readFaultTargets(setting, undefined, true);
    return {
      canBegin: (view) => targets.hasMatch(view),
      choose(random, view, isFirst) {
        const fault = faultAt({ nodes: targets.choose(random, view), ...chooseCall(random, isFirst) }, random);
        return { fault, lastsMsMin: fault.f === 'stall' ? fault.timeMs : 0 };
      },
    };
  });

export const failpointNemeses: readonly Nemesis[] = [
  failpointNemesis(
    'stall',
    { name: 'stall', summary: 'Stalls one thread of a server before a system call, for 16 ms to 4 s.' },
    (point, random) => ({ f: 'stall', ...point, timeMs: 16 * chooseMagnitude(random, 8) }),
  ),
  failpointNemesis(
    'fail-call',
    { name: 'call-error', summary: 'Fails one system call of a server on a file or a socket.' },
    (point, random) => ({ f: 'fail-call', ...point, error: random.pick(errorsOfCall(point.call)) }),
  ),
];
