// A transaction whose BEGIN fails never returns its connection to the pool (drizzle-team/drizzle-orm, issue 6114).
import { drizzle } from 'drizzle-orm/node-postgres';
import { bank } from './bank.mjs';
import { pool } from './pool.mjs';
import { serve } from './serve.mjs';

const db = drizzle(pool);
serve(bank((work) => db.transaction((tx) => work(async (text) => (await tx.execute(text)).rows))));
