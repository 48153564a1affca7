import fc from 'fast-check';
import { expect, test } from 'vitest';
import { MessageLog } from '../../harness/recording/message-log.ts';
import { messagesAround } from '../html/html.ts';
import { HappensBefore } from './happens-before.ts';

const nodes = ['n1', 'n2', 'n3'];
const clients = 2;

/**
 * Simulates a run in which each number in `draws` selects the next event. Builds the causal graph explicitly, with
 * edges between consecutive events of a process and from each send to its delivery.
 */
function play(draws) {
  const log = new MessageLog(['clients', ...nodes], () => 0);
  const next = new Map();
  const last = new Map();
  const sendings = [];
  const happen = (who, event) => {
    next.set(event, []);
    if (last.has(who)) next.get(last.get(who)).push(event);
    last.set(who, event);
    return event;
  };
  const underWay = [];
  for (const draw of draws) {
    const node = nodes[draw % 3];
    const process = (draw >> 2) % 4;
    const client = `client ${process % clients}`;
    const kind = (draw >> 4) % 5;
    if (kind < 2 && underWay.length > 0) {
      const [{ row, to, sending }] = underWay.splice((draw >> 7) % underWay.length, 1);
      if (kind === 1 && draw % 5 === 0) continue;
      log.arrived(row);
      next.get(sending).push(happen(to, { row }));
      continue;
    }
    const ofClient = kind > 2;
    const [from, to] = kind === 3 ? [client, node] : [node, ofClient ? client : nodes[(draw >> 7) % 3]];
    const place = (who) => (who.startsWith('client') ? 'clients' : who);
    const row = log.sent(place(from), place(to), 'x', ofClient ? { index: 0, process } : undefined);
    const sending = happen(from, { row });
    sendings.push(sending);
    underWay.push({ row, to, sending });
  }
  const reach = (from) => {
    const seen = new Set([from]);
    for (const event of seen) for (const later of next.get(event)) seen.add(later);
    return seen;
  };
  return { log, sendings, reach };
}

const draws = fc.array(fc.nat({ max: 2 ** 16 }), { maxLength: 60 });

test('couldKnow matches reachability in the causal graph', () => {
  fc.assert(
    fc.property(draws, (numbers) => {
      const { log, sendings, reach } = play(numbers);
      const order = new HappensBefore(messagesAround(log, 0), clients);
      for (const [earlier, sending] of sendings.entries()) {
        const reached = reach(sending);
        const known = sendings.map((_, later) => order.couldKnow(earlier, later));
        expect(known).toEqual(sendings.map((other) => reached.has(other)));
      }
    }),
  );
});

test('a suffix of the log gives the same answers as the whole log', () => {
  fc.assert(
    fc.property(draws, fc.nat({ max: 20 }), (numbers, begin) => {
      const { log } = play(numbers);
      const whole = new HappensBefore(log, clients);
      const columns = ['from', 'to', 'tookUs', 'sentMeanwhile', 'process'];
      const part = Object.fromEntries(columns.map((name) => [name, log[name].slice(begin)]));
      const order = new HappensBefore({ places: log.places, ...part }, clients);
      for (let a = 0; a < part.from.length; a++) {
        for (let b = 0; b < part.from.length; b++) {
          expect(order.couldKnow(a, b)).toBe(whole.couldKnow(begin + a, begin + b));
        }
      }
    }),
  );
});

test('classifies messages as before, between, after, or concurrent with an op', () => {
  const log = new MessageLog(['clients', ...nodes], () => 0);
  const op = { index: 4, process: 1 };
  const send = (from, to, ofOp) => {
    const row = log.sent(from, to, 'x', ofOp);
    log.arrived(row);
    return row;
  };
  const early = send('n2', 'n1');
  const apart = log.sent('n3', 'n2', 'x');
  const first = send('clients', 'n1', op);
  const part = send('n1', 'n2');
  send('n2', 'n1');
  const last = send('n1', 'clients', op);
  const late = send('n1', 'n3');
  const order = new HappensBefore(log, clients);
  const relations = [early, part, late, apart].map((row) => order.relation({ first: row, last: row }, { first, last }));
  expect(relations).toEqual(['before', 'between', 'after', 'concurrent']);
});
