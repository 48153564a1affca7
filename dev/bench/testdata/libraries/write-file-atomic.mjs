import { promisify } from 'node:util';
import writeFileAtomic from 'write-file-atomic';
import { serve } from './serve.mjs';
import { file, readJson, snapshotSet } from './snapshot.mjs';

serve(await snapshotSet(readJson, (values) => promisify(writeFileAtomic)(file, JSON.stringify(values))));
