// The library renames its temporary file without a sync (npm/write-file-atomic, pull request 22).
import { closeSync, existsSync, fsyncSync, openSync, readFileSync } from 'node:fs';
import writeFileAtomic from 'write-file-atomic';
import { serve } from './serve.mjs';

const file = `${process.env.DATA}/set`;
const read = () => (existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : []);

function add({ value }) {
  writeFileAtomic.sync(file, JSON.stringify([...read(), value]));
  const folder = openSync(process.env.DATA);
  fsyncSync(folder);
  closeSync(folder);
}

serve({ add, read });
