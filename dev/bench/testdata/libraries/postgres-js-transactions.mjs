// If a transaction loses its connection, its ROLLBACK crashes the process (porsager/postgres, issue 1208).
import postgres from 'postgres';
import { bank } from './bank.mjs';
import { serve } from './serve.mjs';

// Without this option, a search would usually end at issue 1192.
const sql = postgres(process.env.DATABASE_URL, { fetch_types: false });
serve(bank((work) => sql.begin((tx) => work((text) => tx.unsafe(text)))));
