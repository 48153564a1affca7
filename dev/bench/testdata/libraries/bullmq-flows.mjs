import { setTimeout as sleep } from 'node:timers/promises';
import { FlowProducer, Queue, Worker } from 'bullmq';
import { serve } from './serve-routes.mjs';
const { hostname: host, port } = new URL(process.env.DB_URL);
const options = { connection: { host, port: Number(port) } };
process.on('unhandledRejection', (error) => console.error(error.message));
const [flows, queue] = [new FlowProducer(options), new Queue('video', options)].map((each) => each.on('error', () => {}));
new Worker('video', async (job) => { console.log('working on', job.name); await sleep(500); }, options).on('error', () => {});
const children = [{ name: 'encode', queueName: 'video', opts: { failParentOnFailure: true } }];
serve({
  start: async () => (await flows.add({ name: 'publish', queueName: 'video', children })).job.id,
  state: (id) => queue.getJobState(id),
});
