/** The program that third-party nodes have their disks in, where those are to fail. */
import { serveDisks } from '../runtime/fuse-disk/serve-disks.ts';

const [folder, labels] = process.argv.slice(2) as [string, string];
await serveDisks(folder, JSON.parse(labels));
