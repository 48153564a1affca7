/**
 * Kills or pauses one process of a multi-process node, such as a database whose watcher keeps running. The inverse
 * applies to all nodes at once.
 */

import { SpecError } from '../harness/spec.ts';
import type { Nemesis } from '../harness/test-parts.ts';
import { inject, schedule } from './fault-times.ts';
import { running, selectAtRandom } from './node-selectors.ts';
import { readChoices } from './options.ts';

interface Kind {
  readonly begin: 'kill-process' | 'pause-process';
  readonly end: 'start-process' | 'resume-process';
  readonly summary: string;
}

const singleProcessNemesis = ({ begin, end, summary }: Kind): Nemesis => ({
  name: begin,
  summary,
  faults: [begin, end],
  create({ spec, processes = new Map<string, readonly string[]>() }) {
    const known = [...new Set([...processes.values()].flat())];
    if (known.length === 0)
      throw new SpecError(`${begin} needs nodes with several processes, but ${spec.target} has none`, {
        code: 'unsupported',
      });
    const names = readChoices(spec, 'process', known) ?? known;
    const generator = schedule<'whole' | 'lacking'>({
      spec,
      name: begin,
      initial: 'whole',
      isOver: (nodes) => nodes === 'whole',
      canBegin: (view) => running(view).some((node) => processes.get(node)?.some((name) => names.includes(name))),
      draw(nodes, random, { view }) {
        if (nodes === 'lacking') return { fault: { f: end }, next: 'whole' };
        const having = (name: string) => running(view).filter((node) => processes.get(node)?.includes(name));
        const process = random.pick(names.filter((name) => having(name).length > 0));
        const nodeIds = having(process);
        const primaries = () => view.primaries().filter((node) => nodeIds.includes(node));
        return { fault: { f: begin, nodes: selectAtRandom(random, { nodeIds, primaries }), process }, next: 'lacking' };
      },
    });
    return { generator, heal: inject({ f: end }) };
  },
});

export const killProcessNemesis = singleProcessNemesis({
  begin: 'kill-process',
  end: 'start-process',
  summary: 'Kills one process of a multi-process node and restarts it.',
});

export const pauseProcessNemesis = singleProcessNemesis({
  begin: 'pause-process',
  end: 'resume-process',
  summary: 'Freezes one process of a multi-process node and later resumes it.',
});
