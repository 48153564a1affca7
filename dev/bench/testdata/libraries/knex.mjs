import { setTimeout as sleep } from 'node:timers/promises';
import knex from 'knex';
import { serve } from './serve-routes.mjs';
const db = knex({ client: 'pg', connection: process.env.DB_URL });
const up = (db) => db.raw("CREATE TABLE IF NOT EXISTS plans (name text); INSERT INTO plans VALUES ('free')");
const migrationSource = { getMigrations: async () => ['plans'], getMigrationName: (name) => name, getMigration: () => ({ up, down() {} }) };
// The retry stands for an orchestrator that restarts a failed container.
while (!(await db.migrate.latest({ migrationSource }).catch((error) => console.error(error.message)))) await sleep(1000);
serve({ plans: () => db('plans') });
