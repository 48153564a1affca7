// Concurrent calls of setItem for one key overwrite each other in any order (simonlast/node-persist, issue 31).
import storage from 'node-persist';
import { serve } from './serve.mjs';

await storage.init({ dir: process.env.DATA });
const read = async () => (await storage.getItem('set')) ?? [];
const values = await read();

async function add({ value }) {
  values.push(value);
  await storage.setItem('set', values);
}

serve({ add, read });
