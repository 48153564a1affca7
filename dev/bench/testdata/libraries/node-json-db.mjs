import { Config, JsonDB } from 'node-json-db';
import { serve } from './serve.mjs';

const db = new JsonDB(new Config(`${process.env.DATA}/set`));
serve({
  add: ({ value }) => db.push(`/${value}`, value),
  read: async () => Object.values(await db.getData('/')),
});
