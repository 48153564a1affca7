/** Removes the mounts that remain after a disk server is killed. */
import { readFileSync } from 'node:fs';
import type { Labels } from '../../os/labels.ts';
import { isRoot, runAsRoot } from '../../os/root.ts';

/** The file system type that identifies ftest's mounts. */
const kind = 'fuse.ftest';

const options = 'fd=3,rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions';

/** Returns the arguments for `mount`, which must inherit the FUSE device as descriptor 3. */
export const mountOf = (folder: string, labels: Labels): readonly string[] => [
  ...['-i', '-t', kind, '-o', options],
  ...[encodeURIComponent(JSON.stringify(labels)), folder],
];

/** Unmounts the selected disks, even if their server is unresponsive, and returns their number. */
export async function removeDisks(isSelected: (labels: Labels) => boolean): Promise<number> {
  if (process.platform !== 'linux' || !isRoot()) return 0;
  const selected = listMounts().filter(({ labels }) => isSelected(labels));
  for (const { folder } of selected) {
    // Forcing the unmount fails all pending requests. The other flags keep umount from making requests itself.
    await runAsRoot('umount', '-i', '-f', '-l', '-c', folder);
    await runAsRoot('rmdir', '--', folder).catch(() => {});
  }
  return selected.length;
}

/** Lists ftest's mounts; see proc_pid_mountinfo(5). Containers' bind mounts are skipped by their different root. */
function listMounts(): readonly { readonly folder: string; readonly labels: Labels }[] {
  const lines = readFileSync('/proc/self/mountinfo', 'utf8').split('\n');
  return lines.flatMap((line) => {
    const [mountFields = '', [type, source] = []] = line.split(' - ').map((part) => part.split(' '));
    const [, , , root, folder] = mountFields;
    if (type !== kind || root !== '/' || folder === undefined) return [];
    return [{ folder, labels: JSON.parse(decodeURIComponent(source as string)) as Labels }];
  });
}
