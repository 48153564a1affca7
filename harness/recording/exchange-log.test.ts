import { expect, test } from 'vitest';
import { registerSecret } from '../secrets/secrets.ts';
import { boundedExchanges, ExchangeLog } from './exchange-log.ts';

test('a long run keeps the exchanges of its first ops and of its latest', () => {
  const log = new ExchangeLog(1000);
  const indexes = Array.from({ length: 1000 }, (_, index) => index);
  for (const index of indexes) log.add(index, [{ request: `GET ${index}`, reply: 'ok' }]);
  const kept = indexes.filter((index) => log.of(index).length > 0);
  expect(kept).toEqual(expect.arrayContaining([0, 10, 990, 999]));
  expect(kept.length).toBeLessThan(45);
  expect(log.of(999)).toEqual([{ request: 'GET 999', reply: 'ok' }]);
});

test('the limit on length leaves no part of a secret, even if that is not known yet', () => {
  registerSecret('open sesame 1234');
  const [{ request, reply }] = boundedExchanges([
    {
      request: `${'. '.repeat(493)}open sesame 1234 ${'. '.repeat(99)}`,
      reply: `${'. '.repeat(495)}unknown-token-1234`,
    },
  ]);
  expect(request + reply).not.toMatch(/open|unknown/);
  expect(request.length).toBeLessThanOrEqual(1000);
});

test("an op's last exchanges are kept", () => {
  const exchanges = Array.from({ length: 20 }, (_, i) => ({ request: `${i}`, reply: '' }));
  expect(boundedExchanges(exchanges)).toEqual(exchanges.slice(12));
});
