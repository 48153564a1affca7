import { Queue, Worker } from 'bullmq';
import Redis from 'ioredis';
import { serve } from './serve.mjs';

const connection = new Redis(process.env.REDIS_URL, { maxRetriesPerRequest: null, keepAlive: 5000 });
connection.on('error', console.error);
const queue = new Queue('tasks', { connection }).on('error', console.error);
const finish = ({ data }) => connection.sadd('done', data.id);
// A job whose worker died is retried within seconds, and any number of times.
const options = { connection, lockDuration: 5000, stalledInterval: 5000, maxStalledCount: 1000 };
new Worker('tasks', finish, options).on('error', console.error);

serve({
  add: async ({ value }) => void (await queue.add('finish', { id: value }, { attempts: 1000 })),
  read: async () => (await connection.smembers('done')).map(Number),
});
