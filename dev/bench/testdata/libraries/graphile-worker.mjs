// Workers that start together on an empty database race to install the schema, and the loser exits
// (graphile/worker, issue 496).
import { run } from 'graphile-worker';
import { finishedTasks, pool } from './pool.mjs';
import { serve } from './serve.mjs';

const finish = ({ id }) => pool.query('INSERT INTO tasks VALUES ($1, true) ON CONFLICT DO NOTHING', [id]);
// The port opens first, because a node that exits before then makes the run unknown instead of invalid.
const runner = run({ pgPool: pool, concurrency: 5, taskList: { finish }, crontab: '' });
serve({ add: async ({ value }) => void (await (await runner).addJob('finish', { id: value })), read: finishedTasks });
await runner;
