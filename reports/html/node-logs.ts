/** Reads the nodes' logs, merges them by time, and renders the lines nearest to a given time. */

import { closeSync, fstatSync, openSync, readdirSync, readSync } from 'node:fs';
import { basename, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { displayText, displayTime, plural, truncate } from '../../history/display.ts';
import { markup, type Part } from './markup.ts';
import { section, table } from './page.ts';
import { timelineLink } from './timeline-view.ts';

export interface LogLine {
  readonly timeNs: number;
  readonly node: string;
  readonly text: string;
}

/** Log lines in chronological order. */
export interface LogExcerpt {
  readonly lines: readonly LogLine[];
  /** False if some matching lines were omitted. */
  readonly isAll: boolean;
}

export interface NodeLogs {
  /** Returns the lines nearest to `momentNs` that contain all of `words`. */
  near(atNs: number, words?: string): LogExcerpt;
}

const linesMax = 600;
const textMax = 400;
/** For a log longer than twice this, only this many bytes are read on each side of the requested time. */
const windowBytes = 512 * 1024;
const chunkBytes = 64 * 1024;

/** Opens the logs in a run's folder. A long log is read in full only for a search. */
export function readNodeLogs(folder: string): NodeLogs {
  const path = join(folder, 'nodes');
  return {
    near(atNs, words = '') {
      const searchWords = words.toLowerCase().split(/\s+/).filter(Boolean);
      const names = (orUndefined(() => readdirSync(path)) ?? []).filter((name) => name.endsWith('.log'));
      const found = names.map((name) => excerptOf(join(path, name), atNs, searchWords));
      return nearest(
        found.flatMap(({ lines }) => lines).sort((a, b) => a.timeNs - b.timeNs),
        atNs,
        found.every(({ isAll }) => isAll),
      );
    },
  };
}

/** Returns the lines around both ends of a period. The cause of a violation is often at its start. */
export function aroundPeriod(logs: NodeLogs, fromNs: number, toNs: number): LogExcerpt {
  const early = logs.near(fromNs);
  if (early.isAll || fromNs >= toNs) return early;
  const lastNs = early.lines.at(-1)?.timeNs ?? 0;
  return { lines: [...early.lines, ...logs.near(toNs).lines.filter(({ timeNs }) => timeNs > lastNs)], isAll: false };
}

function excerptOf(path: string, atNs: number, words: readonly string[]): LogExcerpt {
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    const middle = words.length > 0 || size <= 2 * windowBytes ? undefined : offsetOf(file, size, atNs);
    const [from, to] = middle === undefined ? [0, size] : [middle - windowBytes, middle + windowBytes];
    let near: LogExcerpt = { lines: [], isAll: from <= 0 && to >= size };
    let batch: LogLine[] = [];
    const node = basename(path, '.log');
    for (const line of linesBetween(file, node, Math.max(0, from), Math.min(size, to))) {
      if (!words.every((word) => `${node} ${line.text}`.toLowerCase().includes(word))) continue;
      if (batch.push(line) < linesMax) continue;
      near = nearest([...near.lines, ...batch], atNs, near.isAll);
      batch = [];
    }
    return nearest([...near.lines, ...batch], atNs, near.isAll);
  } finally {
    closeSync(file);
  }
}

/** Binary search for the offset of the first line at or after `timeNs`, accurate to one chunk. */
function offsetOf(file: number, size: number, timeNs: number): number {
  let [low, high] = [0, size];
  while (high - low > chunkBytes) {
    const middle = Math.floor((low + high) / 2);
    const [first] = linesBetween(file, '', middle, Math.min(size, middle + chunkBytes));
    if (first !== undefined && first.timeNs < timeNs) low = middle;
    else high = middle;
  }
  return low;
}

/**
 * Parses the log entries in a byte range. An entry starts with a timestamp in seconds and continues on indented lines.
 * An entry that starts before `from` is skipped.
 */
function* linesBetween(file: number, node: string, from: number, to: number): Generator<LogLine> {
  const bytes = Buffer.alloc(chunkBytes);
  let rest = Buffer.alloc(0);
  let last: LogLine | undefined;
  for (let at = from; at < to; ) {
    const read = readSync(file, bytes, 0, Math.min(chunkBytes, to - at), at);
    if (read === 0) break;
    at += read;
    const text = Buffer.concat([rest, bytes.subarray(0, read)]);
    const end = at < to ? text.lastIndexOf(0x0a) + 1 : text.length;
    rest = Buffer.from(text.subarray(end));
    for (const line of text.toString('utf8', 0, end).split('\n')) {
      const [, seconds, message = ''] = /^(\d+\.\d+) (.*)$/.exec(line) ?? [];
      if (seconds !== undefined) {
        if (last !== undefined) yield last;
        last = { timeNs: Number(seconds) * 1e9, node, text: message };
      } else if (last !== undefined && line !== '' && last.text.length < textMax) {
        last = { ...last, text: `${last.text} ${line.trim()}` };
      }
    }
  }
  if (last !== undefined) yield last;
}

/** Keeps the `linesMax` lines nearest to `momentNs`. `lines` must be sorted by time. */
function nearest(lines: readonly LogLine[], atNs: number, isAll: boolean): LogExcerpt {
  let [from, to] = [0, lines.length];
  while (to - from > linesMax) {
    if (atNs - lines[from]!.timeNs > lines[to - 1]!.timeNs - atNs) from++;
    else to--;
  }
  return { lines: lines.slice(from, to), isAll: isAll && to - from === lines.length };
}

/** Sanitizes and truncates log lines for display. */
export const shownLines = ({ lines, isAll }: LogExcerpt): LogExcerpt => ({
  lines: lines.map(({ timeNs, node, text }) => ({
    timeNs,
    node: displayText(node),
    text: truncate(displayText(stripVTControlCharacters(text).replaceAll('\t', ' ')), textMax),
  })),
  isAll,
});

export function renderNodeLogs(near: LogExcerpt, nodes: readonly string[] = []): Part {
  const { lines, isAll } = shownLines(near);
  if (lines.length === 0) return null;
  const rows = lines.map(({ timeNs, node, text }) => [timelineLink(displayTime(timeNs), timeNs), node, text]);
  return section(
    'node-logs',
    'Node logs',
    markup`${logFilter(lines, nodes)}<p class="hint">Each timestamp links to the timeline. Lines in the timeline's visible range are highlighted.${
      isAll
        ? null
        : markup` <span class="unserved">Only the lines nearest to the start and the end of the first violation, or to the first fault, are included. Use <code>ftest serve</code> to see all of them.</span><span class="served">Only the lines nearest to the visible time range are listed. A search covers the complete logs.</span>`
    }</p><div id="log-lines">${table('Node logs', ['Time', 'Node', 'Line'], rows)}</div>`,
  );
}

const logFilter = (lines: readonly LogLine[], nodes: readonly string[]): Part =>
  markup`<p class="search"><label>Node <select class="field" id="log-node"><option value="">all</option>${[...new Set([...nodes.map(displayText), ...lines.map(({ node }) => node)])].map((node) => markup`<option>${node}</option>`)}</select></label><label>Search <input class="field" type="search" id="log-search"></label><span id="log-found" role="status">${plural(lines.length, 'line')}</span></p>`;

/** Renders the logs for a page without a timeline. */
export function renderPlainLogs(near: LogExcerpt, nodes: readonly string[]): Part {
  const { lines, isAll } = shownLines(near);
  if (lines.length === 0) return section('node-logs', 'Logs', markup`<p>The nodes wrote no logs.</p>`);
  const rows = lines.map(({ timeNs, node, text }) => [displayTime(timeNs), node, text]);
  return section(
    'node-logs',
    'Logs',
    logFilter(lines, nodes),
    isAll
      ? null
      : markup`<p class="hint">Some lines are left out. The run's folder has the complete logs in <code>nodes/</code>.</p>`,
    markup`<div id="log-lines">${table('Log lines', ['Time', 'Node', 'Line'], rows)}</div>`,
  );
}
