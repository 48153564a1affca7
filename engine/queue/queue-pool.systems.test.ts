import { spawn } from 'node:child_process';
import { expect, test } from 'vitest';
import { closedPort } from '../../dev/testing/closed-port.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { findProgram } from '../../runtime/installed.ts';
import { startQueuePool } from './queue-pool.ts';
import { connectRedis } from './redis.ts';

test.skipIf(findProgram('redis-server') === undefined)(
  'a Redis that refuses every write causes a warning',
  async () => {
    const port = await closedPort();
    const url = `redis://127.0.0.1:${port}`;
    const server = spawn('redis-server', ['--port', String(port), '--bind', '127.0.0.1', '--save', ''], {
      stdio: 'ignore',
    });
    const warnings: string[] = [];
    try {
      await expect.poll(() => connectRedis(url).then(({ redis }) => redis.quit())).toBe('OK');
      const pool = await startQueuePool({ url, task: 'runs', perBlock: 1, onWarning: (text) => warnings.push(text) });
      const { redis } = await connectRedis(url);
      await redis.config('SET', 'min-replicas-to-write', '1');
      await redis.quit();
      void pool.run(defaultSpec('echo', 'echo', 1));
      await expect.poll(() => warnings).toContainEqual(mentioning('keeps failing', 'NOREPLICAS'));
      await pool.close();
    } finally {
      server.kill('SIGKILL');
    }
  },
);
