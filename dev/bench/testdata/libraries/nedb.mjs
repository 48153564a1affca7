import { promisify } from 'node:util';
import Datastore from 'nedb';
import { serve } from './serve.mjs';

const db = new Datastore({ filename: `${process.env.DATA}/set` });
const call = (method, ...args) => promisify(db[method]).apply(db, args);
await call('loadDatabase');
serve({
  add: async ({ value }) => void (await call('insert', { value })),
  read: async () => (await call('find', {})).map(({ value }) => value),
});
