import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { historyOf } from '../testing/history-of.ts';
import { prefix } from './prefix.ts';
import { plainOps, randomHistories } from './testing/random-histories.ts';
import { simulatedHistories } from './testing/simulated-histories.ts';

const appended = (...records) => records.map((each) => `0 invoke append ${each}\n0 ok append ${each}`).join('\n');
const read = (process, ...records) => `${process} invoke read\n${process} ok read ${JSON.stringify(records)}`;
const check = (...lines) => prefix.check(historyOf(lines.join('\n')));

describe('the prefix checker', () => {
  test('accepts growing reads', () => {
    expect(check(read(1), appended(1, 2), read(1, 1, 2), appended(3), read(2, 1, 2, 3))).toEqual({
      valid: true,
      appendCount: 3,
      readCount: 3,
      length: 3,
      lostCount: 0,
      findings: [],
    });
  });

  test('lets a read miss what another has seen, until it is acknowledged', () => {
    const seen = ['0 invoke append 1', read(1, 1), read(2)];
    expect(check(...seen).valid).toBe(true);
    expect(check(...seen, '0 ok append 1').valid).toBe(true);
    expect(check(...seen, '0 ok append 1', read(2))).toMatchObject({
      valid: false,
      reason: mentioning('stale (1)', '0.5 s', 'process 2', '0.6 s'),
      findings: [{ kind: 'stale', lines: [0, 5, 6, 7] }],
    });
  });

  test('detects a lost record', () => {
    expect(check(appended(1, 2), read(1, 2))).toMatchObject({ valid: false, lostCount: 1 });
    expect(check(appended(1), read(1))).toMatchObject({
      valid: false,
      reason: mentioning('lost (1)', '0.1 s', 'process 1', '0.2 s'),
      lostCount: 1,
    });
  });

  test('infers a loss from later records if the read began before the appends', () => {
    expect(check('1 invoke read', appended(1, 2), '1 ok read [2]')).toMatchObject({
      valid: false,
      reason: mentioning('lost (1)', '0.2 s', '0.3 s'),
    });
    expect(check('1 invoke read', appended(1, 2), '1 ok read [2,1]').findings).toMatchObject([{ kind: 'reordered' }]);
    expect(check('1 invoke read', appended(1, 2), '1 ok read [1]').valid).toBe(true);
  });

  test('detects reads that contradict each other', () => {
    const pending = '0 invoke append 1\n3 invoke append 2';
    expect(check(pending, read(1, 1, 2), read(2, 2))).toMatchObject({
      valid: false,
      reason: mentioning('diverging (1)', 'process 2', '0.5 s', 'has 2', 'record 0', 'process 1', 'has 1'),
    });
  });

  test('allows a crashed append to be present or absent', () => {
    const crashed = '0 invoke append 1\n0 info append 1';
    expect(check(crashed, read(1), read(1, 1), read(1)).valid).toBe(true);
    expect(check(crashed, '2 invoke append 2\n2 ok append 2', read(1, 2)).valid).toBe(true);
  });

  test('detects duplicate, premature, and unexpected records', () => {
    const kinds = (...lines) => check(...lines).findings.map(({ kind }) => kind);
    expect(kinds(appended(1), read(1, 1, 1))).toEqual(['doubled']);
    expect(kinds(read(1, 1), appended(1))).toEqual(['unexpected']);
    expect(check('0 invoke append 1\n0 fail append 1', read(1, 1)).reason).toEqual(
      mentioning('unexpected (1)', 'process 1', '0.3 s', 'has 1', 'failed', '0.1 s'),
    );
    expect(kinds(read(1, 7))).toEqual(['unexpected']);
  });

  test('is unknown without reads or if records are not unique', () => {
    expect(check(appended(1))).toMatchObject({ valid: 'unknown', reason: 'nothing was read' });
    expect(check(appended(1, 1), read(1, 1))).toMatchObject({
      valid: 'unknown',
      reason: mentioning('line 3', 'of 1', 'a record'),
    });
    expect(check('0 invoke read\n0 ok read 7').valid).toBe('unknown');
  });
});

/** Reference implementation that searches every order of every subset of the records for a file that fits all reads. */
function isExplained(ops) {
  const reads = ops.filter(({ f, ends }) => f === 'read' && ends === 'ok');
  const appends = ops.filter(({ f, ends }) => f === 'append' && ends !== 'fail');
  const fits = (file) =>
    appends.every((append) => append.ends !== 'ok' || file.includes(append)) &&
    file.every((later, place) => file.slice(place).every((earlier) => !(earlier.ended < later.began))) &&
    reads.every(({ output, began: startLine, ended }) => {
      const seen = file.slice(0, output.length);
      return (
        seen.length === output.length &&
        seen.every((append, place) => append.input === output[place] && append.began < ended) &&
        file.slice(output.length).every((append) => !(append.ended < startLine))
      );
    });
  const search = (file) => fits(file) || appends.some((append) => !file.includes(append) && search([...file, append]));
  return search([]);
}

/** Whether the checker can decide the history, which needs unique records and a successful read. */
const isDistinct = (ops) => {
  const records = ops.filter(({ f, ends }) => f === 'append' && ends !== 'fail').map(({ input }) => input);
  return new Set(records).size === records.length && ops.some(({ f, ends }) => f === 'read' && ends === 'ok');
};

describe('agrees with a brute-force search', () => {
  const record = fc.integer({ min: 0, max: 4 });
  const madeUp = fc.oneof(
    record.map((each) => ({ f: 'append', value: each, result: each })),
    fc.array(record, { maxLength: 3 }).map((result) => ({ f: 'read', value: null, result })),
  );

  test('on random results', () => {
    const tally = new Map([
      [true, 0],
      [false, 0],
    ]);
    fc.assert(
      fc.property(randomHistories(madeUp, 14), (history) => {
        const ops = plainOps(history);
        fc.pre(isDistinct(ops));
        const explained = isExplained(ops);
        tally.set(explained, tally.get(explained) + 1);
        expect(prefix.check(history).valid).toBe(explained);
      }),
      { numRuns },
    );
    for (const count of tally.values()) expect(count).toBeGreaterThan(numRuns / 40);
  });

  test.each([
    ['a file', undefined],
    ['one that loses records', 'loses'],
    ['one that shows old prefixes', 'is-late'],
    ['one that puts records anywhere', 'mixes'],
  ])('on %s', (_, fault) => {
    let convicted = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedFile(draw, fault), 9),
        ({ history }) => {
          const ops = plainOps(history);
          fc.pre(isDistinct(ops));
          const { valid } = prefix.check(history);
          expect(valid).toBe(isExplained(ops));
          if (!valid) convicted++;
        },
      ),
      { numRuns },
    );
    if (fault === undefined) expect(convicted).toBe(0);
    else expect(convicted).toBeGreaterThan(numRuns / 40);
  });
});

class PlayedFile {
  #records = [];
  #fresh = 0;
  #draw;
  #fault;

  constructor(draw, fault) {
    this.#draw = draw;
    this.#fault = fault;
  }

  ask() {
    return this.#draw(2) === 0 ? { f: 'read', value: null } : { f: 'append', value: this.#fresh++ };
  }

  apply({ f, value }) {
    const goesWrong = this.#fault !== undefined && this.#draw(4) === 0;
    if (f === 'read') {
      const length = this.#records.length;
      return this.#records.slice(0, goesWrong && this.#fault === 'is-late' ? this.#draw(length + 1) : length);
    }
    if (goesWrong && this.#fault === 'loses') return value;
    const place = goesWrong && this.#fault === 'mixes' ? this.#draw(this.#records.length + 1) : this.#records.length;
    this.#records = this.#records.toSpliced(place, 0, value);
    return value;
  }
}
