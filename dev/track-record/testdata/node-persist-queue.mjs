// Sets a key while an earlier value is being written, and exits with 1 unless the later value is stored.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import storage from 'node-persist';

const dir = mkdtempSync(join(tmpdir(), 'node-persist-'));
await storage.init({ dir });
const first = storage.setItem('key', 'earlier');
await nextTurn();
await Promise.all([first, storage.setItem('key', 'later')]);
const stored = await storage.getItem('key');
rmSync(dir, { recursive: true });
console.log(`stored the ${stored} value`);
process.exit(stored === 'later' ? 0 : 1);
