/** Disks whose program was killed: the kernel still has them mounted. */
import { readFileSync } from 'node:fs';
import type { Labels } from '../os/labels.ts';
import { isRoot, runAsRoot } from '../os/root.ts';

/** By which they are known among all that is mounted. */
const kind = 'fuse.ftest';

const options = 'fd=3,rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions';

/** What `mount` is called with; its file 3 is the device. */
export const mountOf = (folder: string, labels: Labels): readonly string[] => [
  ...['-i', '-t', kind, '-o', options],
  ...[encodeURIComponent(JSON.stringify(labels)), folder],
];

/** Unmounts those that are meant, also if nobody answers for them; gives how many. */
export async function removeDisks(isMeant: (labels: Labels) => boolean): Promise<number> {
  if (process.platform !== 'linux' || !isRoot()) return 0;
  const meant = mounted().filter(({ labels }) => isMeant(labels));
  for (const { folder } of meant) {
    // By force: whoever waits for an answer gets an error. None is asked for here.
    await runAsRoot('umount', '-i', '-f', '-l', '-c', folder);
    await runAsRoot('rmdir', '--', folder).catch(() => {});
  }
  return meant.length;
}

/** See proc_pid_mountinfo(5). What containers have of them has another root. */
function mounted(): readonly { readonly folder: string; readonly labels: Labels }[] {
  const lines = readFileSync('/proc/self/mountinfo', 'utf8').split('\n');
  return lines.flatMap((line) => {
    const [own = '', [found, source] = []] = line.split(' - ').map((part) => part.split(' '));
    const [, , , root, folder] = own;
    if (found !== kind || root !== '/' || folder === undefined) return [];
    return [{ folder, labels: JSON.parse(decodeURIComponent(source as string)) as Labels }];
  });
}
