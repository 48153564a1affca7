// The process crashes if a connection fails while a query runner holds it (typeorm/typeorm, issue 5999).
import typeorm from 'typeorm';
import { bank } from './bank.mjs';
import { retry } from './retry.mjs';
import { serve } from './serve.mjs';

const db = await retry(() => new typeorm.Connection({ type: 'postgres', url: process.env.DATABASE_URL }).connect());
serve(bank((work) => db.transaction((manager) => work((text) => manager.query(text)))));
