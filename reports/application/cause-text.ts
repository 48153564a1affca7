/** Renders the cause of a failure as text. */

import { type Cause, type CauseStep, letterOf } from '../../harness/explanations/application-trace.ts';
import type { CallingFrame } from '../../harness/recording/decoded-request.ts';
import { displayText, plural, wrap } from '../../history/display.ts';
import { SummaryWriter, type Terminal } from '../terminal/summary-writer.ts';

/** A failure and its cause should fit on one screen. */
export const screenLines = 30;

/** A longer statement is written out only once. */
const repeatedLengthMax = 64;

const indent = ' '.repeat(6);

/** Returns phrases such as `pay (src/orders.ts:41)`. A directory that repeats the previous one is left out. */
export function describeFrames(frames: readonly CallingFrame[]): readonly string[] {
  const paths = frames.map(({ location = '' }) => location.replace(/.*node_modules\//, ''));
  const directories = paths.map((path) => path.slice(0, path.lastIndexOf('/') + 1));
  return frames.map(({ name = '', followsGap }, index) => {
    const directory = directories[index]!;
    const place = paths[index]!.slice(directory === directories[index - 1] ? directory.length : 0);
    return (followsGap ? '… ← ' : '') + displayText(name && place ? `${name} (${place})` : name || place);
  });
}

export const describeFolded = ({ foldedStatements: count }: Cause): string =>
  count === 0 ? '' : `${plural(count, 'other statement')} ${count === 1 ? 'is' : 'are'} folded.`;

/** Outer frames are left out to approach `linesMax`. Steps and sentences never are. */
export function causeLines(cause: Cause, terminal: Terminal, linesMax: number): readonly string[] {
  const { summary, steps, evidence, fixes } = cause;
  const writer = new SummaryWriter(terminal);
  const paragraph = (text: string): readonly string[] =>
    text.trim() === '' ? [] : wrap(displayText(text.trim()), terminal.columns, '  ');
  const head = paragraph(summary);
  const tail = [
    ...paragraph(`${evidence} ${describeFolded(cause)}`),
    ...(fixes ? [`  Usual fixes: ${displayText(fixes)} in the ftest package`] : []),
  ];
  const actorWidth = Math.max(...steps.map(({ actor }) => actor.length));
  const statements = steps.map((step, position) =>
    stepLines(withoutRepeat(step, steps), position, actorWidth, terminal.columns),
  );
  const calls = steps.map((_, position) => frameLines(steps, position, terminal.columns));
  for (let excess = [head, tail, ...statements, ...calls].flat().length - linesMax; excess > 0; excess--) {
    const lengthMax = Math.max(2, ...calls.map(({ length }) => length));
    calls.findLast(({ length }) => length === lengthMax)?.pop();
  }
  const body = statements.flatMap((lines, position) => [
    ...lines,
    ...calls[position]!.map((line) => writer.styled('dim', line)),
  ]);
  return [...head, ...body, ...tail];
}

function withoutRepeat(step: CauseStep, steps: readonly CauseStep[]): CauseStep {
  const first = steps.findIndex(({ text }) => text === step.text);
  const isRepeat = steps[first] !== step && step.text.length > repeatedLengthMax;
  return isRepeat ? { ...step, text: `${step.text.split(' ', 1)} like (${letterOf(first)})` } : step;
}

function stepLines(
  { actor, text, result }: CauseStep,
  position: number,
  actorWidth: number,
  columns: number,
): readonly string[] {
  const start = `  (${letterOf(position)}) ${actor === '' ? '' : `${displayText(actor).padEnd(actorWidth)}  `}`;
  return wrap(displayText(result === undefined ? text : `${text} → ${result}`), columns, start, indent);
}

/** A frame is never split, so that terminals and editors recognize its location. */
function frameLines(steps: readonly CauseStep[], position: number, columns: number): string[] {
  const phrases = describeFrames(steps[position]!.frames);
  const first = steps.findIndex(({ frames }) => describeFrames(frames).join() === phrases.join());
  if (first < position && phrases.length > 1) return [`${indent}at the same lines as (${letterOf(first)})`];
  const lines: string[] = [];
  for (const phrase of phrases) {
    const call = ` ← ${phrase}`;
    if (lines.length === 0) lines.push(`${indent}at ${phrase}`);
    else lines.push(`${lines.at(-1)!.length + call.length <= columns ? lines.pop() : indent}${call}`);
  }
  return lines;
}
