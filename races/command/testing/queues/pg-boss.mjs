import { createRequire } from 'node:module';
import { credit, serve } from './shop.mjs';

const PgBoss = createRequire(import.meta.url)(`${process.env.FTEST_RUNNERS}/pg-boss`);

const boss = new PgBoss({ connectionString: process.env.DATABASE_URL, schema: 'background' });
boss.on('error', console.error);
await boss.start();

if (process.argv[2] === 'worker') {
  await boss.work('credit', ([job]) => credit(job.data));
  console.log('ready');
} else {
  await boss.createQueue('credit');
  serve((order) => boss.send('credit', order));
}
