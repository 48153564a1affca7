import { Queue, Worker } from 'bullmq';
import { credit, serve } from './shop.mjs';

const connection = { url: process.env.REDIS_URL };
const prefix = 'shop';

if (process.argv[2] === 'worker') {
  await new Worker('credit', (job) => credit(job.data), { connection, prefix }).waitUntilReady();
  console.log('ready');
} else {
  const queue = new Queue('credit', { connection, prefix });
  await queue.waitUntilReady();
  serve((order) => queue.add('credit', order));
}
