/** Entry point of the process that serves the fault-injecting disks of third-party nodes. */
import { serveDisks } from '../runtime/real/fuse-disk/serve-disks.ts';

const [folder, labels] = process.argv.slice(2) as [string, string];
await serveDisks(folder, JSON.parse(labels));
