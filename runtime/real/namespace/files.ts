/**
 * Builds a node's view of the file system. The node sees all of this machine's files, plus its volumes, its plan's
 * files, and an /etc/hosts, which are all mounted from the run's folder. A missing mount point is never created on the
 * machine. Instead, its parent is recreated in a tmpfs and the existing entries are mounted into it.
 */

import { join } from 'node:path';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import type { Volume } from '../../os/damage.ts';

/** A file that is mounted into a node. */
export interface MountedFile {
  /** The path on this machine. */
  readonly source: string;
  /** The absolute path as the node sees it. */
  readonly path: string;
}

const depthOf = (path: string): number => path.split('/').length;

/** Shell functions that create mount points under `$root`, the future root folder. */
const functions = `rebuild() {
  mount -t tmpfs ftest "$root$1"
  chmod --reference="$1/" "$root$1"
  # This may fail in a user namespace, which has only one user.
  chown --reference="$1/" "$root$1" 2> /dev/null || :
  # Entries may disappear after they are listed, especially in /tmp.
  for each in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    if [ -L "$each" ]; then cp -P "$each" "$root$each" || [ ! -L "$each" ]
    elif [ -d "$each" ]; then mkdir "$root$each"; mount --rbind "$each" "$root$each" || [ ! -e "$each" ]
    elif [ -e "$each" ]; then : > "$root$each"; mount --bind "$each" "$root$each" || [ ! -e "$each" ]
    fi
  done
  rebuilt="$rebuilt$1/:"
}

place() {
  [ ! -d "$root$1" ] || return 0
  place "\${1%/*}"
  case $rebuilt in *":\${1%/*}/:"*) ;; *) rebuild "\${1%/*}" ;; esac
  mkdir "$root$1"
  rebuilt="$rebuilt$1/:"
}

place_file() {
  place "\${1%/*}"
  [ ! -e "$root$1" ] || return 0
  case $rebuilt in *":\${1%/*}/:"*) ;; *) rebuild "\${1%/*}" ;; esac
  : > "$root$1"
}

# Resolve symlinks, which could otherwise lead out of the new root.
real() { realpath --canonicalize-missing "$1"; }`;

/**
 * Returns a script that makes the pod's shell switch to the node's root. The run's folder must contain an empty folder
 * `root` and a file `hosts`.
 */
export function filesScript(runFolder: string, volumes: readonly Volume[], files: readonly MountedFile[] = []): string {
  // Recreating a folder hides its mounts, so create all mount points first, from the outermost to the innermost.
  const mountPoints = [
    ...volumes.map(({ folder }) => ({ path: folder, how: 'place' })),
    ...files.map(({ path }) => ({ path, how: 'place_file' })),
  ].sort((a, b) => depthOf(a.path) - depthOf(b.path));
  const mounts = [...volumes.map(({ source, folder }) => ({ source, path: folder })), ...files];
  const commands = [
    ...mountPoints.map(({ path, how }) => `${how} "$(real ${shellWord(path)})"`),
    ...mounts.map(({ source, path }) => `mount --bind ${shellWord(source)} "$root$(real ${shellWord(path)})"`),
  ];
  return `(
set -e
shopt -s nullglob
root=${shellWord(join(runFolder, 'root'))}
rebuilt=:
${functions}
mount --bind "$root" "$root"
mount --make-unbindable "$root"
rebuild ''
${commands.join('\n')}
[ ! -e /etc/hosts ] || mount --bind ${shellWord(join(runFolder, 'hosts'))} "$root/etc/hosts"
cd "$root"
mkdir .ftest-old
pivot_root . .ftest-old
umount --lazy .ftest-old
rmdir .ftest-old
)
failed=$?
cd /
(exit $failed)`;
}
