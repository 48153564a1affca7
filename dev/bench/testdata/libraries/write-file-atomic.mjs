// Concurrent writes to one file finish in any order, so older contents can replace newer ones
// (npm/write-file-atomic, pull request 22).
import { existsSync, readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import writeFileAtomic from 'write-file-atomic';
import { serve } from './serve.mjs';

const file = `${process.env.DATA}/set`;
const read = () => (existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : []);
const values = read();

async function add({ value }) {
  values.push(value);
  await promisify(writeFileAtomic)(file, JSON.stringify(values));
}

serve({ add, read });
