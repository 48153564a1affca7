import { expect, test } from 'vitest';
import { LogEntry } from './log-entry.ts';

test.each([
  [
    'Traceback (most recent call last):\n  File "/app/.venv/lib/python3.11/site-packages/celery/app/trace.py", line 4, in trace_task\n    R = fun()\n  File "/app/shop/tasks.py", line 9, in confirm\n    load()\n    ^^^^^^\n  File "/app/shop/load.py", line 2, in load\nDoesNotExist: no order',
    'DoesNotExist: no order',
    ['shop/load.py:2', 'shop/tasks.py:9'],
  ],
  [
    'java.lang.Error: no\n\tat org.hibernate.A.b(A.java:1)\n\tat shop.Orders.pay(Orders.java:41)\n\tat java.base/java.lang.Thread.run(Thread.java:8)',
    'java.lang.Error: no',
    ['Orders.java:41'],
  ],
  [
    'Error: no\n    at /app/node_modules/pg/a.js:1:2\n    at async pay (file:///app/pay.mjs:7:3)',
    'Error: no',
    ['pay.mjs:7'],
  ],
  [
    'Error: no\n    at f (node:internal/x:1:1)\n    at /app/node_modules/pg/a.js:1:2',
    'Error: no',
    ['node_modules/pg/a.js:1'],
  ],
  [
    "NoMethodError\napp/pay.rb:3:in `create'\n\tfrom /var/lib/gems/rack.rb:1:in `call'",
    'NoMethodError',
    ['app/pay.rb:3'],
  ],
  ['Stack trace:\n#0 /app/vendor/db.php(5): run()\n#1 /app/pay.php(12): query()', 'Stack trace:', ['pay.php:12']],
  [
    'panic: no\ngoroutine 7 [running]:\nmain.pay(0x1)\n\t/app/pay.go:20 +0x1d\nnet/http.(*conn).serve(0x2)\n\t/usr/lib/go-1.19/src/net/http/server.go:9',
    'panic: no',
    ['pay.go:20'],
  ],
])("keeps the application's frames of traceback %#", (log, text, locations) => {
  const [first, ...rest] = log.split('\n');
  const entry = new LogEntry(first, '/app');
  expect(rest.filter((line) => !entry.append(line))).toEqual([]);
  expect(entry.append('GET /next 200')).toBe(false);
  expect([entry.text, entry.frames.map(({ location }) => location)]).toEqual([text, locations]);
});
