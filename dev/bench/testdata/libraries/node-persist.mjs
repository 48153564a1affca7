import storage from 'node-persist';
import { serve } from './serve.mjs';
import { snapshotSet } from './snapshot.mjs';

await storage.init({ dir: process.env.DATA });
const read = async () => (await storage.getItem('set')) ?? [];
serve(await snapshotSet(read, (values) => storage.setItem('set', values)));
