/** Shows how the nodes' states differ at a violation. */

import { displayText, displayTime, plural, truncate } from '../../history/display.ts';
import { type CausalPast, isStep, lastSteps, positionOf } from './causal-past.ts';
import { alignColumns } from './field-text.ts';
import { appliedName, changesBetween, type NodeState } from './node-state.ts';
import { type LogEntry, type NodeStep, stateAfter } from './step-log.ts';
import { isHiddenField } from './step-text.ts';

const rowsMax = 16;
const columnsMax = 7;
const cellMax = 40;

/** Returns a titled table of the fields that differ, or no lines if there are none. `scale` multiplies its limits. */
export function describeStates(log: readonly LogEntry[], { end, steps }: CausalPast, scale = 1): readonly string[] {
  const broken = log.find((entry) => entry.is === 'broken' && positionOf(entry) <= end);
  const position = broken === undefined ? end : positionOf(broken);
  const last = lastSteps(log, position);
  if (last.length === 0) return [];
  const violatingStep = broken && last.reduce((a, b) => (b.place > a.place ? b : a));
  const diverged = violatingStep && divergedStates(log, violatingStep, scale);
  if (diverged !== undefined) return diverged;
  const shownSteps = last.length <= columnsMax ? last : last.filter((step) => steps.has(step)).slice(0, columnsMax);
  const isDown = ({ node, place }: NodeStep): boolean =>
    log.some(
      (entry) =>
        entry.is === 'change' &&
        entry.place > place &&
        positionOf(entry) <= position &&
        entry.change.node === node &&
        entry.change.role === 'down',
    );
  const atNs = Math.max(...last.map((step) => step.atNs));
  return table(
    `Where the nodes differ at ${displayTime(atNs)}:`,
    shownSteps.map((step) => (isDown(step) ? `${step.node} (before its crash)` : step.node)),
    shownSteps.map(stateAfter),
    scale,
  );
}

/** Compares the applied state after a step with an earlier one that has the same progress but another digest. */
function divergedStates(log: readonly LogEntry[], step: NodeStep, scale: number): readonly string[] | undefined {
  const state = stateAfter(step);
  const prefixes = step.changes.flatMap(({ path }) => /^(.*\.|)progress$/.exec(path)?.[1] ?? []);
  for (const prefix of prefixes) {
    const appliedOf = (all: NodeState): NodeState =>
      new Map([...all].filter(([path]) => path.startsWith(`${prefix}${appliedName}`)));
    const [path, progress] = [`${prefix}progress`, state.get(`${prefix}progress`)];
    const reaches = ({ changes }: NodeStep): boolean =>
      changes.some((each) => each.path === path && each.to === progress);
    for (const other of log.slice(0, step.place).filter(isStep).filter(reaches)) {
      const earlier = stateAfter(other);
      if (earlier.get(`${prefix}digest`) === state.get(`${prefix}digest`)) continue;
      if (changesBetween(appliedOf(earlier), appliedOf(state)).length === 0) continue;
      const titles = [other, step].map(({ node, atNs }) => `${node} at ${displayTime(atNs)}`);
      return table(`Where the states differ after entry ${progress}:`, titles, [earlier, state].map(appliedOf), scale);
    }
  }
  return undefined;
}

function table(
  title: string,
  columns: readonly string[],
  states: readonly NodeState[],
  scale: number,
): readonly string[] {
  const depthOf = (path: string): number => path.split(/[.[]/).length;
  const paths = [...new Set(states.flatMap((state) => [...state.keys()]))]
    .filter((path) => !isHiddenField(path) && new Set(states.map((state) => state.get(path))).size > 1)
    .sort((a, b) => depthOf(a) - depthOf(b));
  if (paths.length === 0) return [];
  const rows = [
    ['', ...columns],
    ...paths
      .slice(0, scale * rowsMax)
      .map((path) => [path, ...states.map((state) => truncate(state.get(path) ?? '–', scale * cellMax))]),
  ].map((row) => row.map(displayText));
  return [
    title,
    ...alignColumns(rows).map((line) => `  ${line}`),
    ...(paths.length > scale * rowsMax ? [`  and ${plural(paths.length - scale * rowsMax, 'more field')}`] : []),
  ];
}
