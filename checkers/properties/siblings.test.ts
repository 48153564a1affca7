import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { History } from '../../history/history.ts';
import { parseHistory } from '../../history/read.ts';
import { historyOf } from '../testing/history-of.ts';
import { siblings } from './siblings.ts';
import { plainOps } from './testing/random-histories.ts';

const finalPhase = 'nemesis info phase "final-reads"';

/** A write of `value` by a client that had seen others. */
const write = (type, process, value, ...seen) => `${process} ${type} write ${JSON.stringify({ value, seen })}`;
const written = (process, value, ...seen) =>
  `${write('invoke', process, value, ...seen)}\n${write('ok', process, value, ...seen)}`;
const read = (process, ...values) => `${process} invoke read\n${process} ok read ${JSON.stringify(values)}`;

const check = (...lines) => siblings.check(historyOf(lines.join('\n')));

describe('the siblings checker', () => {
  test('expects the writes that were not superseded, in any order', () => {
    expect(check(written(0, 1), written(0, 2, 1), written(1, 3, 1), finalPhase, read(0, 3, 2), read(1, 2, 3))).toEqual({
      valid: true,
      writeCount: 3,
      siblingsMax: 2,
      finalReadCount: 2,
      lostCount: 0,
      findings: [],
    });
  });

  test('detects a lost write', () => {
    expect(check(written(0, 1), written(1, 2), finalPhase, read(0, 2))).toMatchObject({
      valid: false,
      reason: mentioning('lost (1)', 'process 0', 'read [2]', '0.6 s', 'of 1', '0.1 s'),
      findings: [{ kind: 'lost', lines: [0, 1, 5, 6] }],
    });
  });

  test('treats superseding as transitive', () => {
    expect(check(written(0, 1), written(0, 2, 1), written(0, 3, 2), finalPhase, read(0, 3)).valid).toBe(true);
  });

  test('rejects divergent nodes only in the final reads', () => {
    expect(check(written(0, 1), written(1, 2), read(0, 1), read(1, 2), finalPhase, read(0, 1, 2)).valid).toBe(true);
    expect(check(written(0, 1), written(1, 2), finalPhase, read(0, 1, 2), read(1, 2))).toMatchObject({
      valid: false,
      reason: mentioning('differ (1)', 'process 1', 'read [2]', '0.8 s', 'process 0', 'read [1 2]', '0.6 s'),
    });
  });

  test('uses the last round of repeated final reads', () => {
    const rounds = (...last) => check(written(0, 1), written(1, 2), finalPhase, read(0, 1), read(1, 2), ...last);
    expect(rounds(read(1, 1, 2), read(0, 1, 2))).toMatchObject({ valid: true, finalReadCount: 2 });
    expect(rounds(read(1, 1, 2))).toMatchObject({ valid: true, finalReadCount: 1 });
    expect(rounds(read(1, 1, 2), read(0, 1)).valid).toBe(false);
  });

  test('detects a value returned with one that supersedes it, directly or transitively', () => {
    expect(check(written(0, 1), written(0, 2, 1), read(1, 1, 2), finalPhase, read(0, 2))).toMatchObject({
      valid: false,
      reason: mentioning('replaced (1)', 'Process 1', '0.5 s', '[1 2]', 'of 2', 'process 0'),
    });
    expect(check(written(0, 1), written(0, 2, 1), written(0, 3, 2), read(1, 1, 3)).valid).toBe(false);
    expect(check(written(0, 1), written(0, 2, 1), finalPhase, read(0, 1)).findings.map(({ kind }) => kind)).toEqual([
      'replaced',
      'lost',
    ]);
  });

  test('a crashed write may or may not take effect', () => {
    const crashed = (...seen) => `${write('invoke', 1, 2, ...seen)}\n${write('info', 1, 2, ...seen)}`;
    expect(check(written(0, 1), crashed(1), finalPhase, read(0, 2)).valid).toBe(true);
    expect(check(written(0, 1), crashed(1), finalPhase, read(0, 1)).valid).toBe(true);
    expect(check(written(0, 1), crashed(1), finalPhase, read(0)).valid).toBe(false);
    expect(check(written(0, 1), crashed(), finalPhase, read(0, 1)).valid).toBe(true);
  });

  test('a crashed write that was read has taken effect', () => {
    const crashed = `${write('invoke', 1, 2, 1)}\n${write('info', 1, 2, 1)}`;
    expect(check(written(0, 1), crashed, read(0, 2), finalPhase, read(0, 1)).valid).toBe(false);
  });

  test('a failed write has no effect', () => {
    const failed = `${write('invoke', 1, 2, 1)}\n${write('fail', 1, 2, 1)}`;
    expect(check(written(0, 1), failed, finalPhase, read(0, 1)).valid).toBe(true);
    expect(check(written(0, 1), failed, finalPhase, read(0, 2)).findings).toMatchObject([
      { kind: 'unexpected', sentence: mentioning('[2]', 'failed') },
      { kind: 'lost' },
    ]);
  });

  test('detects duplicate, unexpected, and premature values', () => {
    expect(check(written(0, 1), read(0, 1, 1)).reason).toMatch(/^doubled \(1\): .*\[1 1\]/);
    expect(check(written(0, 1), read(0, 7)).reason).toMatch(/^unexpected \(1\): /);
    expect(check(read(0, 1), written(0, 1)).reason).toMatch(/^unexpected \(1\): /);
  });

  test('reads are final only if no write to their key is in flight', () => {
    const late = check(written(0, 1), finalPhase, write('invoke', 1, 2), read(0, 1), write('ok', 1, 2));
    expect(late).toMatchObject({ valid: 'unknown', reason: 'there was no final read', untested: true });
    const marked = parseHistory(`
      {"process":0,"type":"invoke","f":"write","value":{"value":1}}
      {"process":0,"type":"ok","f":"write","value":{"value":1}}
      {"process":0,"type":"invoke","f":"read","value":null,"final?":true}
      {"process":0,"type":"ok","f":"read","value":[]}`);
    expect(siblings.check(marked).valid).toBe(false);
  });

  test('accepts values with a context, and checks each key separately', () => {
    const verdict = check(
      '0 invoke write {"value":1,"seen":[],"context":{}} "x"\n0 ok write {"value":1,"seen":[],"context":{}} "x"',
      '0 invoke write {"value":1} "y"\n0 ok write {"value":1} "y"',
      finalPhase,
      '0 invoke read null "x"\n0 ok read {"values":[1],"context":{"n1":1}} "x"',
      '0 invoke read null "y"\n0 ok read {"values":[],"context":{}} "y"',
    );
    expect(verdict).toMatchObject({ valid: false, keys: 2, reason: expect.stringMatching(/^key "y": lost/) });
  });

  test('is unknown if a value is written twice or an op is malformed', () => {
    expect(check(written(0, 1), written(1, 1)).reason).toMatch(/^line 3: .*unique/);
    expect(check('0 invoke write 3\n0 ok write 3').reason).toMatch(/expected a map/);
    expect(check('0 invoke read\n0 ok read 3').reason).toMatch(/expected a list of values$/);
    expect(check('0 invoke add 3\n0 ok add 3').reason).toMatch(/^line 1: the op is an add/);
  });
});

/**
 * Reference implementation. Searches for a set of applied writes that includes all acknowledged and seen ones, such
 * that reads return only mutually concurrent members and final reads return all that were not superseded.
 */
function isExplained(history) {
  const ops = plainOps(history).filter(({ ends }) => ends !== 'fail');
  const writes = ops.filter(({ f }) => f === 'write');
  const reads = ops.filter(({ f, ends }) => f === 'read' && ends === 'ok');
  const finalFrom = history.nemesisLines()[0];
  const writeOf = (value) => writes.find(({ input }) => input.value === value);
  const hasSeen = (later, earlier) =>
    later.input.seen.some((value) => value === earlier.input.value || hasSeen(writeOf(value), earlier));
  const mustHappen = new Set(writes.filter(({ ends }) => ends === 'ok'));
  for (const { input } of writes) for (const value of input.seen) mustHappen.add(writeOf(value));

  const fits = (happened) => {
    const isWrong = ({ began: startLine, output, ended }) => {
      const found = output.map((value) => happened.find(({ input }) => input.value === value));
      if (found.some((write) => write === undefined || write.began > ended)) return true;
      if (new Set(found).size < found.length || found.some((a) => found.some((b) => hasSeen(a, b)))) return true;
      const last = happened.filter((write) => !happened.some((other) => hasSeen(other, write)));
      return startLine > finalFrom && !(last.length === found.length && last.every((write) => found.includes(write)));
    };
    return [...mustHappen].every((write) => happened.includes(write)) && !reads.some(isWrong);
  };
  return Array.from({ length: 2 ** writes.length }, (_, set) => writes.filter((_write, i) => (set >> i) & 1)).some(
    fits,
  );
}

/** Simulates three clients and two replicas. Each read and exchange is faulty with probability `faults`/16. */
function play(tape, faults) {
  let at = 0;
  const draw = (below) => (tape[at % tape.length] + 7919 * Math.floor(at++ / tape.length)) % below;
  const goesWrong = () => draw(16) < faults;
  const ops = [];
  const record = (process, type, f, value) =>
    ops.push({ index: ops.length, time: ops.length * 1e6, process, type, f, value });
  const pasts = new Map();
  const nodes = [new Set(), new Set()];
  const take = (node, value) => {
    for (const old of pasts.get(value)) node.add(old);
    node.add(value);
  };
  const shown = (node) => {
    const values = [...node].filter((value) => ![...node].some((other) => pasts.get(other).has(value)));
    if (!goesWrong()) return values;
    return draw(2) === 0 ? values.slice(1) : [...new Set([...values, 1 + draw(4)])];
  };
  const exchange = () => {
    for (const [from, to] of [nodes, [...nodes].reverse()]) for (const value of from) if (!goesWrong()) to.add(value);
  };
  const clients = [0, 1, 2].map((process) => ({ process, seen: [], asked: undefined }));
  const step = (client, last) => {
    const node = nodes[draw(2)];
    const { process, asked } = client;
    if (asked === undefined) {
      const isRead = last || pasts.size === 5 || draw(2) === 0;
      client.asked = isRead
        ? { f: 'read', value: null }
        : { f: 'write', value: { value: pasts.size + 1, seen: client.seen } };
      const { value } = client.asked;
      if (!isRead) pasts.set(value.value, new Set(value.seen.flatMap((each) => [each, ...(pasts.get(each) ?? [])])));
      record(process, 'invoke', client.asked.f, value);
      return;
    }
    client.asked = undefined;
    const ends = last || draw(4) > 0 ? 'ok' : asked.f === 'read' || draw(2) === 0 ? 'fail' : 'info';
    if (asked.f === 'write' && (ends === 'ok' || (ends === 'info' && draw(2) === 0))) take(node, asked.value.value);
    if (asked.f === 'read' && ends === 'ok') client.seen = shown(node).filter((value) => pasts.has(value));
    record(process, ends, asked.f, asked.f === 'read' && ends === 'ok' ? client.seen : asked.value);
    if (ends === 'info') Object.assign(client, { process: process + 3, seen: [] });
  };
  for (let steps = 0; steps < 24; steps++) {
    if (draw(6) === 0) exchange();
    else step(clients[draw(3)], false);
  }
  for (const client of clients) if (client.asked !== undefined) step(client, true);
  exchange();
  record('nemesis', 'info', 'phase', 'final-reads');
  for (const client of clients) for (let i = 0; i < 2; i++) step(client, true);
  return History.from(ops);
}

describe('compared with a brute-force search', () => {
  const tapes = fc.noBias(fc.array(fc.nat(0xffff), { minLength: 40, maxLength: 120 }));

  test('accepts a store that keeps siblings', () => {
    fc.assert(
      fc.property(tapes, (tape) => {
        const history = play(tape, 0);
        expect(isExplained(history)).toBe(true);
        expect(siblings.check(history).valid).toBe(true);
      }),
      { numRuns },
    );
  });

  test('rejects exactly the histories that no set of writes explains', () => {
    const tally = { true: 0, false: 0 };
    fc.assert(
      fc.property(tapes, fc.constantFrom(1, 1, 3), (tape, faults) => {
        const history = play(tape, faults);
        const valid = isExplained(history);
        tally[valid]++;
        expect(siblings.check(history).valid).toBe(valid);
      }),
      { numRuns },
    );
    for (const count of Object.values(tally)) expect(count).toBeGreaterThan(numRuns / 10);
  });
});
