/**
 * What a node sees of the files of this machine: all of them, but for its volumes and the files of its plan, which lie in
 * the run's folder and are put where the plan says, and for the names of the other nodes. Where a place for a volume is missing on this machine,
 * it is not made there: the folder that it would be in is rebuilt in memory, with everything else in its place.
 */
import { join } from 'node:path';
import { shellWord } from '../../harness/diagnostics/shell-word.ts';

/** A folder of the node. */
export interface Volume {
  /** On this machine. */
  readonly source: string;
  /** For the node; absolute. */
  readonly folder: string;
}

/** A file of the node. */
export interface Mounted {
  /** On this machine. */
  readonly source: string;
  /** For the node; absolute. */
  readonly path: string;
}

const depthOf = (path: string): number => path.split('/').length;

/** For folders in `$root`, which is to be the root. */
const functions = `rebuild() {
  mount -t tmpfs ftest "$root$1"
  chmod --reference="$1/" "$root$1"
  # In a user namespace all belongs to one user.
  chown --reference="$1/" "$root$1" 2> /dev/null || :
  # Others may remove what is listed, above all in /tmp.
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

# Links on the way would lead out of the new root.
real() { realpath --canonicalize-missing "$1"; }`;

/**
 * A script for the shell of the node's pod, which afterwards has that root too. The folder of the run has an empty
 * folder `root`, and the file `hosts`.
 */
export function filesScript(runFolder: string, volumes: readonly Volume[], files: readonly Mounted[] = []): string {
  // A folder that is rebuilt hides what has been put there: all places come first, outer ones before those in them.
  const places = [
    ...volumes.map(({ folder }) => ({ path: folder, how: 'place' })),
    ...files.map(({ path }) => ({ path, how: 'place_file' })),
  ].sort((a, b) => depthOf(a.path) - depthOf(b.path));
  const mounts = [...volumes.map(({ source, folder }) => ({ source, path: folder })), ...files];
  const placed = [
    ...places.map(({ path, how }) => `${how} "$(real ${shellWord(path)})"`),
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
${placed.join('\n')}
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
