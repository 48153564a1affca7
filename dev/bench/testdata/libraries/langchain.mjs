import { LocalFileStore } from '@langchain/classic/storage/file_system';
import { serve } from './serve.mjs';
import { snapshotSet } from './snapshot.mjs';

const store = await LocalFileStore.fromPath(process.env.DATA);

async function read() {
  const [bytes] = await store.mget(['set']);
  return bytes ? JSON.parse(new TextDecoder().decode(bytes)) : [];
}

serve(await snapshotSet(read, (values) => store.mset([['set', new TextEncoder().encode(JSON.stringify(values))]])));
