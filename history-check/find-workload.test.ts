import { describe, expect, test } from 'vitest';
import { errorWith } from '../dev/testing/error-with.ts';
import { parseHistory } from '../history/read.ts';
import { findWorkload } from './find-workload.ts';

/** Infers the workload of serial ops, each written as `f value` or `f value => result`. */
function find(ops: readonly string[], models: readonly string[] = []): string | null {
  const lines = ops.flatMap((op) => {
    const [, f, given, result] = /^(\S+) (.*?)(?: => (.*))?$/.exec(op)!;
    const line = (type: string, value: string) => `{:process 0 :type :${type} :f :${f} :value ${value}}`;
    return [line('invoke', given!), line('ok', result ?? given!)];
  });
  return findWorkload(parseHistory(lines.join('\n')), models, 'h');
}

describe('the workload is inferred from the ops', () => {
  test.each([
    ['register', 'read nil => 1', 'write 1'],
    ['register', 'write 1'],
    ['cas-register', 'read nil', 'write 1', 'cas [1 2]'],
    ['cas-register', 'cas [1 2]'],
    ['mutex', 'acquire nil', 'release nil'],
    ['mutex', 'lock nil', 'unlock nil'],
    ['queue', 'enqueue 1', 'dequeue nil => 1'],
    ['stack', 'push 1', 'pop nil => 1'],
    ['set', 'add 1', 'read nil => #{1}'],
    ['set', 'add "a"', 'read nil => ["a"]'],
    ['set', 'add 1', 'contains 1 => true'],
    ['set', 'add 1', 'remove 1', 'read nil => 5'],
    ['counter', 'add 1', 'read nil => 1'],
    ['counter', 'inc nil', 'dec nil', 'read nil'],
    ['kv', 'get nil => "a"', 'put "a"', 'append "b"'],
    ['kv', 'get nil => 5'],
    ['bank', 'read nil => {0 10}', 'transfer {:from 0 :to 1 :amount 5}'],
    ['unique-ids', 'generate nil => 5'],
    ['total-queue', 'enqueue 1', 'dequeue nil => 1', 'drain nil => []'],
  ])('%s', (workload, ...ops) => expect(find(ops)).toBe(workload));

  test.each([
    ['list-append', ['txn [[:append 1 2] [:r 1 nil]]']],
    ['list-append', ['txn [[:r 1 nil]] => [[:r 1 []]]']],
    ['list-append', ['txn [[:r 1 nil]]']],
    ['multi-register', ['txn [[:r 1 nil]] => [[:r 1 5]]']],
    ['rw-register', ['txn [[:r 1 nil] [:w 2 3]]', 'txn [[:w 2 4]]']],
    // Elle's inference needs unique values, and `:read` and `:write` are Knossos's micro-op names.
    ['multi-register', ['txn [[:r 1 nil] [:w 2 3]]', 'txn [[:w 2 3]]']],
    ['multi-register', ['txn [[:read :x nil] [:write :y 3]]']],
  ])('transactions: %s', (workload, ops) => expect(find(ops)).toBe(workload));

  test('the requested models select among transactional workloads', () => {
    const once = ['txn [[:r 1 nil] [:w 2 3]]'];
    const twice = [...once, ...once];
    expect(find(once, ['linearizable'])).toBe('multi-register');
    expect(find(twice, ['snapshot-isolation', 'PL-2.99'])).toBe('rw-register');
    expect(() => find(['write 1'], ['serializable'])).toThrow(
      errorWith('unsupported', 'h:', 'write', 'a register', 'serializable', 'list-append, rw-register'),
    );
  });

  test('a history without client ops has no workload', () => {
    expect(findWorkload(parseHistory('{:process :nemesis :type :info :f :kill}'), [], 'h')).toBeNull();
  });
});

describe('an ambiguous or unsupported history is rejected', () => {
  test.each([
    [['read nil => 1'], errorWith('missing-value', 'h:', 'read', '--workload register or')],
    [['transform 1', 'read nil'], errorWith('invalid-history', 'h:', 'read and transform')],
    [['txn [[:lock 1]]'], errorWith('unsupported', 'h:', 'lock')],
    [['write [[:w 1 2]]', 'read [[:r 1 nil]]'], errorWith('missing-value', 'read and write')],
    [['add 1'], errorWith('missing-value', 'add')],
    [['add "a"', 'read nil => 1'], errorWith('missing-value', 'add and read')],
    [['add 1', 'read nil => 1', 'read nil => [1]'], errorWith('missing-value', 'add and read')],
  ])('%j', (ops, error) => {
    expect(() => find(ops)).toThrow(error);
  });

  test('with a short one-line message, even for many long op names', () => {
    const ops = Array.from({ length: 100 }, (_, i) => `{"process":0,"type":"invoke","f":"${'x'.repeat(99)}\\n${i}"}`);
    const message = (() => {
      try {
        return String(findWorkload(parseHistory(ops.join('\n')), [], 'h'));
      } catch (error) {
        return (error as Error).message;
      }
    })();
    expect(message).toContain('and 90 more');
    expect(message.length).toBeLessThan(1000);
    expect(message).not.toContain('\n');
  });
});
