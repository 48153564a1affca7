/** Renders conflicting reads of a list side by side, to show where neither is a prefix of the other. */
import type { ReadEvidence } from '../../checkers/transactional/evidence.ts';
import { displayCount, plural } from '../../history/display.ts';
import type { Json } from '../../history/value.ts';
import { displayJson, keyText } from '../explain/transaction-text.ts';
import { type Markup, markup, type Part } from './markup.ts';
import { table } from './page.ts';

/** Limits on the reads and positions shown. `positionsBefore` is the context before the first difference. */
const readsMax = 8;
const positionsMax = 16;
const positionsBefore = 5;
const elementLengthMax = 16;

/**
 * Returns null unless there are at least two reads and all are lists. Transactions are named T1, T2, and so on by their
 * position in `ops`.
 */
export function renderReads(reads: readonly ReadEvidence[], ops: readonly number[]): Part {
  const lists = reads.slice(0, readsMax).map(({ value }) => value);
  if (lists.length < 2 || !lists.every(isList)) return null;
  const longest = Math.max(...lists.map((list) => list.length));
  const differs = (position: number): boolean => {
    const elements = lists.flatMap((list) => (position < list.length ? [keyText(list[position]!)] : []));
    return new Set(elements).size > 1;
  };
  const positions = Array.from({ length: longest }, (_, position) => position);
  const first = positions.find(differs) ?? 0;
  const from = Math.max(0, Math.min(first - positionsBefore, longest - positionsMax));
  const shown = positions.slice(from, from + positionsMax);
  const rows = lists.map((list, i) => [
    `T${ops.indexOf(reads[i]!.op) + 1}`,
    ...shown.map((position) => cellOf(list[position], differs(position) && position < list.length)),
  ]);
  const omitted = longest - shown.length;
  return markup`<h4>Conflicting reads, by list position</h4>${table(
    'Conflicting reads, by list position',
    ['Read', ...shown.map((position) => displayCount(position + 1))],
    rows,
  )}<p class="hint">≠ marks the positions that differ.${
    omitted > 0 ? ` ${plural(omitted, 'more position')} omitted.` : ''
  }${reads.length > lists.length ? ` ${plural(reads.length - lists.length, 'more read')} omitted.` : ''}</p>`;
}

const isList = (json: Json): json is readonly Json[] => Array.isArray(json);

function cellOf(element: Json | undefined, differs: boolean): Part {
  if (element === undefined) return '';
  const text: Markup = markup`<code>${displayJson(element, elementLengthMax)}</code>`;
  return differs ? markup`<span class="differs">≠ ${text}</span>` : text;
}
