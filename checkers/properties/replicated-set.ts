/** Maelstrom's g-set and broadcast: no element is lost, and the final reads of all nodes agree. */
import type { Checker } from '../checker.ts';
import { finalReads } from './final-reads.ts';
import type { Property } from './property.ts';
import { checkSetFull } from './set-full.ts';

const replicatedSet: Checker = {
  name: 'set-full',
  check(recorded) {
    const history = recorded.renamed(new Map([['broadcast', 'add']]));
    const elements = checkSetFull(history, { allowDuplicates: true });
    if (elements.valid === false) return elements;
    const final = finalReads.check(history);
    if (final.valid === true || final.untested === true) return elements;
    // The reason of `final` already names the readers that the note does.
    const { note: _, ...counts } = elements;
    return { ...counts, ...final };
  },
};

export const gSetProperty: Property = {
  name: 'g-set',
  summary: "Maelstrom's grow-only set: every node eventually has every added element.",
  fs: ['add', 'read'],
  checker: () => replicatedSet,
  checkedFor: 'lost elements',
};

export const broadcastProperty: Property = {
  name: 'broadcast',
  summary: "Maelstrom's broadcast: every node eventually has every message.",
  fs: ['broadcast', 'read'],
  checker: () => replicatedSet,
  checkedFor: 'lost messages',
};
