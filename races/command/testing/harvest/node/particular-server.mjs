// A server that needs two variables, reads a table at its start, and ignores the target's port.
import { app, db } from './app.mjs';

if (process.env.SHOP_REGION !== 'north') throw new Error('SHOP_REGION is required');
if (!process.env.SHOP_WORKERS) throw new Error('SHOP_WORKERS is required');
await db.query('SELECT FROM counters');
app.listen(8084, '127.0.0.1');
