/** Writes generated histories in each format that ftest reads. */

import { serialHistory } from '../../checkers/testing/serial-history.ts';
import type { History } from '../../history/history.ts';
import { HistoryBuilder } from '../../history/history-builder.ts';
import { encodeHistory } from '../../history/jsonl.ts';
import type { Op } from '../../history/op.ts';
import { isArray, type Value } from '../../history/value.ts';
import { generateHistory } from './histories.ts';

export const jsonLines = (history: History): string => [...encodeHistory(history)].join('');

/** One register with ten clients, on which every written value is unique. */
export const register = (invocations: number, crashedPerMille = 0): History =>
  generateHistory({ family: 'compare-and-set', concurrency: 10, crashedPerMille, invocations, stale: false, seed: 1 });

type Step = (n: number) => readonly [f: string, input: Value, output: Value, key?: number];

/** Five clients take turns, and the ops of each round overlap. `step` describes the nth op. */
export function inTurns(ops: number, step: Step): History {
  const builder = new HistoryBuilder();
  for (let first = 0; first < ops; first += 5) {
    for (const type of ['invoke', 'ok'] as const) {
      for (let process = 0; process < 5; process++) {
        const [f, input, output, key] = step(first + process);
        builder.push({ time: builder.length, process, type, f, key, value: type === 'ok' ? output : input });
      }
    }
  }
  return builder.build();
}

/** Appendable strings, as in Porcupine's tests. Each key gets ten appends, and each append is followed by a get. */
export const stringHistory = (ops: number): History =>
  inTurns(ops, (n) => {
    const key = Math.floor(n / 20);
    const appended = Array.from({ length: ((n % 20) >> 1) + 1 }, (_, i) => `x ${key} ${i} y`);
    return n % 2 === 0 ? ['append', appended.at(-1)!, appended.at(-1)!, key] : ['get', null, appended.join(''), key];
  });

const edn = (value: Value): string => (isArray(value) ? `[${value.map(edn).join(' ')}]` : `${value ?? 'nil'}`);

const linesOf = (history: History, line: (op: Op) => string): string =>
  `${Array.from(history.ops(), line).join('\n')}\n`;

const textLine = ({ process, type, f, value }: Op): string => `${process}\t:${type}\t:${f}\t${edn(value)}`;

type Event = readonly [f: 'r' | 'w', key: number, value: number | null];

/** A serial execution of transactions with five micro-ops on 100 keys, as the transactions of each of 20 sessions. */
function serialSessions(ops: number): (readonly Event[])[][] {
  const history = serialHistory({
    workload: 'rw-register',
    ops,
    sessions: 20,
    keys: 100,
    realTime: false,
    distinctKeys: true,
  });
  const sessions = Array.from({ length: 20 }, (): (readonly Event[])[] => []);
  for (const { type, process, value } of history.ops())
    if (type === 'ok') sessions[process as number]!.push(value as Event[]);
  return sessions;
}

export function plumeText(transactions: number): string {
  let number = 0;
  const textOf = (events: readonly Event[], session: number): string => {
    number++;
    return events.map(([f, key, value]) => `${f}(${key},${value ?? 0},${session},${number})\n`).join('');
  };
  return serialSessions(transactions)
    .flatMap((all, session) => all.map((events) => textOf(events, session)))
    .join('');
}

function porcupineJson(history: History): string {
  const operations = Array.from(history.clientInvocations(), (line) => {
    const [call, end] = [history.op(line), history.op(history.completionOf(line))];
    const Input = { Op: ['get', 'put', 'append'].indexOf(call.f), Key: `${call.key}`, Value: call.value ?? '' };
    const Output = { Value: call.f === 'get' ? end.value : '' };
    return JSON.stringify({ ClientId: call.process, Input, Call: call.time, Output, Return: end.time });
  });
  return `[${operations.join(',\n')}]\n`;
}

/** For each format, a function that returns a valid history of that many ops or transactions. */
export const formats: Readonly<Record<string, (ops: number) => string>> = {
  'JSON lines': (ops) => jsonLines(register(ops)),
  EDN: (ops) =>
    linesOf(
      register(ops),
      (op) => `{:process ${op.process}, :type :${op.type}, :f :${op.f}, :value ${edn(op.value)}, :time ${op.time}}`,
    ),
  'Jepsen text': (ops) => linesOf(register(ops), textLine),
  'Jepsen log': (ops) => linesOf(register(ops), (op) => `INFO  jepsen.util - ${textLine(op)}`),
  CSV: (ops) =>
    `process,type,f,value,time\n${linesOf(register(ops), (op) => [op.process, op.type, op.f, edn(op.value), op.time].join())}`,
  Porcupine: (ops) => porcupineJson(stringHistory(ops)),
  Plume: plumeText,
  AWDIT: (ops) =>
    serialSessions(ops)
      .map((all) =>
        all.map((events) => events.map(([f, key, value]) => `${f} ${key} ${value ?? 0}\n`).join('')).join('---\n'),
      )
      .join('===\n'),
  dbcop: (ops) => JSON.stringify(serialSessions(ops).map((all) => all.map((events) => ({ events })))),
};
