import { promisify } from 'node:util';
import steno from 'steno';
import { serve } from './serve.mjs';
import { file, readJson, snapshotSet } from './snapshot.mjs';

serve(await snapshotSet(readJson, (values) => promisify(steno.writeFile)(file, JSON.stringify(values))));
