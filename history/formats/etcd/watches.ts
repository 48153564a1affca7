/** Reads the `watch.json` files of an etcd report, each of which is a sequence of JSON objects. */
import { readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { plural } from '../../display.ts';
import type { Gaps } from '../../gaps.ts';
import type { History } from '../../history.ts';
import { HistoryBuilder } from '../../history-builder.ts';
import { MalformedHistory } from '../../malformed.ts';
import { readShape } from '../../shape.ts';
import type { Value } from '../../value.ts';
import { inferredCompletions } from './completions.ts';
import { type EtcdWatch, etcdWatchF, eventsOf, watchShape } from './messages.ts';

/**
 * Appends each watch as one op of a new process. The ops come last, whatever their times, because no guarantee of a
 * watch depends on real time. Throws `MalformedHistory` for a file that is not JSON.
 */
export function withEtcdWatches(history: History, files: readonly string[]): History {
  if (files.length === 0) return history;
  const builder = new HistoryBuilder();
  const watches = files.flatMap((file) => watchesIn(file, builder.gaps));
  const completions = inferredCompletions(
    history,
    watches.map(({ watch }) => watch),
  );
  let [process, time] = [0, 0];
  for (let i = 0; i < history.length; i++) {
    for (const { invocation, response } of completions.get(i) ?? [])
      builder.copy(history, invocation, {
        ...history.op(invocation),
        type: 'ok',
        time: history.time(i),
        value: response as Value,
      });
    builder.copy(history, i);
    if (history.isClient(i)) process = Math.max(process, history.processes[i]! + 1);
    if (history.time(i) > time) time = history.time(i);
  }
  for (const { line, watch } of watches) {
    for (const type of ['invoke', 'ok'] as const) {
      builder.push({ process, type, f: etcdWatchF, value: watch as Value, time: ++time });
      builder.setLine(line);
    }
  }
  const count = [...completions.values()].flat().length;
  const notes = count === 0 ? [] : [`the watches show the outcome of ${plural(count, 'failed request')}`];
  return history
    .rebuilt(builder)
    .withGaps(builder.gaps.list)
    .revised({ notes: [...history.notes, ...notes] });
}

function watchesIn(file: string, gaps: Gaps): readonly { readonly line: number; readonly watch: EtcdWatch }[] {
  const name = `${basename(dirname(file))}/${basename(file)}`;
  return Array.from(objectsIn(file), ({ line, value }) => {
    // A field of a watch could excuse what its events seem to violate.
    const watch = readShape(value, watchShape, 'Watch', (path) => gaps.addField(`${path} in ${name}`, line));
    for (const { Type = '' } of eventsOf(watch)) {
      if (Type !== 'put-operation' && Type !== 'delete-operation')
        gaps.add('both', `the event type "${Type}" in ${name} is not supported`, line);
    }
    return { line, watch: { ...watch, Source: `${name}:${line}` } };
  });
}

/** Yields the top-level objects of a file with their line numbers. */
function* objectsIn(file: string): Generator<{ readonly line: number; readonly value: Value }> {
  const bytes = readFileSync(file);
  let [line, firstLine, start, depth, isInString] = [1, 1, 0, 0, false];
  const refuse = (found: string): never => {
    throw new MalformedHistory(file, firstLine, 1, 'a watch as a JSON object', found);
  };
  const parsed = (end: number): Value => {
    try {
      return JSON.parse(bytes.toString('utf8', start, end)) as Value;
    } catch {
      return refuse('invalid JSON');
    }
  };
  for (let i = 0; i < bytes.length; i++) {
    const character = String.fromCharCode(bytes[i]!);
    if (character === '\n') line++;
    if (isInString) {
      if (character === '\\') i++;
      else isInString = character !== '"';
    } else if (depth === 0) {
      if (character.trim() === '') continue;
      [firstLine, start, depth] = [line, i, 1];
      if (character !== '{') refuse('other text');
    } else if (character === '"') isInString = true;
    else if (character === '{') depth++;
    else if (character === '}' && --depth === 0) yield { line: firstLine, value: parsed(i + 1) };
  }
  if (depth > 0) refuse('the end of the file');
}
