/** Finds the lines that nodes log differently after a fault or a restart. It knows no words, and is linear in the size of the logs. */

import { firstWhere } from '../../checkers/binary-search.ts';
import { groupBy } from '../../checkers/group-by.ts';
import type { LogChange } from '../../harness/explanations/cluster-trace.ts';
import { logKindOf } from '../../harness/recording/log-kinds.ts';
import type { NodeEvent } from '../../harness/recording/node-event.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { bodyOf, type ParsedLine, parseLine } from './log-templates.ts';

export interface ChangedLine extends NodeEvent {
  readonly change: LogChange;
}

interface Line extends NodeEvent, ParsedLine {
  /** The time of the node's last restart, or -1. */
  readonly restartNs: number;
}

/** A number in one position of a template that is lower after a restart. */
interface Drop {
  readonly line: Line;
  readonly earlier: Line;
  readonly from: number;
  readonly to: number;
  /** Whether the node had begun with the same number before, as it does with a count of attempts. */
  readonly startsOver: boolean;
}

/** Lines that follow each other within this time belong to one piece of work. */
const burstNs = 50 * nsPerMs;
const replacedWordsMin = 3;

const eventOf = ({ node, atNs, text }: NodeEvent): NodeEvent => ({ node, atNs, text });

const changed = (line: Line, kind: LogChange['kind'], earlier?: Line): ChangedLine => ({
  ...eventOf(line),
  change: { kind, ...(earlier && { earlier: eventOf(earlier) }) },
});

/**
 * Returns nothing if the number also falls while a node is running. A node's first line of a template is compared with another
 * node's, because only a leader logs some messages.
 */
function dropsAt(position: number, alike: readonly Line[]): readonly Drop[] {
  const numberIn = (line: Line): number => line.integers.get(position) ?? Number.NaN;
  const drops: Drop[] = [];
  const firsts = new Map<string, number>();
  const lasts = new Map<string, Line>();
  let risesAcrossNodes = true;
  for (const [index, line] of alike.entries()) {
    const [own, previous, to] = [lasts.get(line.node), alike[index - 1], numberIn(line)];
    const earlier = own ?? (risesAcrossNodes ? previous : undefined);
    if (earlier !== undefined && to < numberIn(earlier)) {
      if (own?.restartNs === line.restartNs) return [];
      const startsOver = firsts.get(line.node) === to;
      if (earlier.atNs <= line.restartNs) drops.push({ line, earlier, from: numberIn(earlier), to, startsOver });
    }
    if (previous !== undefined && to < numberIn(previous)) risesAcrossNodes = false;
    if (own === undefined) firsts.set(line.node, to);
    lasts.set(line.node, line);
  }
  return drops;
}

/** A drop that several messages show is listed once, and precedes the others. */
function lowerNumbers(templates: readonly (readonly Line[])[]): readonly ChangedLine[] {
  const drops = templates.flatMap((alike) =>
    [...alike[0]!.integers.keys()].flatMap((position) => dropsAt(position, alike)),
  );
  const doubtOf = ({ line, earlier, startsOver }: Drop): number =>
    Number(line.node !== earlier.node) + Number(startsOver);
  const ranked = [...groupBy(drops, ({ from, to }) => `${from} ${to}`).values()].map((same) => {
    const drop = same.reduce((best, each) => (doubtOf(each) <= doubtOf(best) ? each : best));
    return { drop, score: new Set(same.map(({ line }) => line.template)).size / (1 + doubtOf(drop)) };
  });
  const best = ranked.sort((a, b) => b.score - a.score || b.drop.line.atNs - a.drop.line.atNs).map(({ drop }) => drop);
  // Nodes often differ for good reasons, so a drop between two counts only if there is no better one.
  const notable = best.filter(({ line, earlier }, place) => place === 0 || line.node === earlier.node);
  return firstOfEach(notable, ({ line }) => line.template).map(({ line, earlier }) => changed(line, 'lower', earlier));
}

const firstOfEach = <Item>(items: readonly Item[], keyOf: (item: Item) => string): readonly Item[] =>
  [...groupBy(items, keyOf).values()].map(([first]) => first!);

/**
 * Finds the messages that end with a restart, and return with one other word.
 *
 * @param series The lines of each node and template.
 */
function replacedWords(series: readonly (readonly Line[])[]): readonly ChangedLine[] {
  const lastByOutline = new Map<string, Line>();
  const pairs: { readonly line: Line; readonly earlier: Line }[] = [];
  for (const lines of series) {
    const line = lines[0]!;
    const words = line.template.split(' ');
    if (words.filter((word) => word !== '#').length < replacedWordsMin) continue;
    // If only one word differs, one half of the words is the same.
    for (const half of [0, 1]) {
      const outline = `${line.node} ${words.map((word, i) => (i % 2 === half ? word : ''))}`;
      const earlier = lastByOutline.get(outline);
      lastByOutline.set(outline, lines.at(-1)!);
      if (earlier === undefined || earlier.restartNs >= line.restartNs) continue;
      if (earlier.template.split(' ').filter((word, i) => word !== words[i]).length === 1)
        pairs.push({ line, earlier });
    }
  }
  return firstOfEach(pairs, ({ line }) => line.template).map(({ line, earlier }) => changed(line, 'replaced', earlier));
}

/** Prefers one line of each burst, then rare messages, then late ones. The nodes take turns. */
function newMessages(firsts: readonly Line[], templates: ReadonlyMap<string, readonly Line[]>): readonly ChangedLine[] {
  const frequencyOf = ({ template }: Line): number => Math.floor(Math.log2(templates.get(template)!.length) / 2);
  const distinct = firstOfEach(firsts, ({ template }) => template);
  const ranked = [...groupBy(distinct, ({ node }) => node).values()].flatMap((ofNode) => {
    const bursts: Line[][] = [];
    for (const line of ofNode) {
      const burst = bursts.at(-1);
      if (burst !== undefined && line.atNs - burst[0]!.atNs <= burstNs) burst.push(line);
      else bursts.push([line]);
    }
    const scored = bursts.reverse().flatMap((burst) => {
      const rarestFirst = burst.sort((a, b) => frequencyOf(a) - frequencyOf(b));
      return rarestFirst.map((line, place) => ({ line, score: place + frequencyOf(line) }));
    });
    return scored.sort((a, b) => a.score - b.score).map(({ line }, turn) => ({ line, turn }));
  });
  return ranked.sort((a, b) => a.turn - b.turn).map(({ line }) => changed(line, 'new'));
}

/**
 * Returns the lines with each kind of change, the most notable first.
 *
 * @param logs In time order.
 * @param restartsNs The ascending times at which each node's incarnations are divided.
 */
export function logChangesOf(
  logs: readonly NodeEvent[],
  restartsNs: ReadonlyMap<string, readonly number[]>,
  firstFaultNs: number,
): Readonly<Record<LogChange['kind'], readonly ChangedLine[]>> {
  // An indented line continues a message, as in a stack trace.
  const lines = logs
    .filter(({ text }) => !/^(?:\t| {2}\D)/.test(text))
    .map(({ node, atNs, text }): Line => {
      const times = restartsNs.get(node) ?? [];
      const restartNs = times[firstWhere(0, times.length, (i) => times[i]! >= atNs) - 1] ?? -1;
      return { node, atNs, text, restartNs, ...parseLine(text) };
    })
    .filter(({ template }) => /\p{L}/u.test(template));
  const templates = groupBy(lines, ({ template }) => template);
  const series = [...groupBy(lines, ({ node, template }) => `${node} ${template}`).values()];
  const [lower, replaced] = [lowerNumbers([...templates.values()]), replacedWords(series)];
  const listed = new Set([...lower, ...replaced].map(({ text }) => text));
  // A known message with other fields is not new.
  const kinds = firstOfEach(
    series.map(([first]) => first!),
    ({ node, text }) => `${node} ${logKindOf(bodyOf(text))}`,
  );
  const firsts = kinds.filter(({ atNs }) => atNs > firstFaultNs);
  return { lower, replaced, new: newMessages(firsts, templates).filter(({ text }) => !listed.has(text)) };
}
