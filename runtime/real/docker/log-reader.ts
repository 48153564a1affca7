/**
 * Follows a node's log files from a separate container. The container mounts the node's volumes read-only, has no
 * network, and can read any user's files. Like a pod, it exits when its stdin closes.
 */
import { relative } from 'node:path/posix';
import type Docker from 'dockerode';
import type { Labels } from '../../os/labels.ts';
import { attach, createHelper } from './attached.ts';
import { dockerRequest } from './engine.ts';
import { bashIn } from './images.ts';
import type { Volume } from './sandbox.ts';

export interface LogReaderOptions {
  /** The pod image, which has bash and tail. */
  readonly image: string;
  readonly name: string;
  readonly labels: Labels;
  readonly volumes: readonly Volume[];
  /** Absolute paths as the node sees them, each inside one of the volumes. The files need not exist yet. */
  readonly files: readonly string[];
}

/** Passes each line of the files to `onLine` as it is written, starting from the beginning. */
export async function followLogs(
  docker: Docker,
  { image, name, labels, volumes, files }: LogReaderOptions,
  onLine: (line: string) => void,
): Promise<void> {
  // Use different mount points from the node's, which might hide this container's programs.
  const mounts = volumes.map((volume, index) => ({ ...volume, target: `/logs/${index}` }));
  const paths = files.map((file) => {
    const { folder, target } = mounts.find((volume) => isWithin(file, volume.folder)) as (typeof mounts)[number];
    return `'${`${target}/${relative(folder, file)}`.replaceAll("'", "'\\''")}'`;
  });
  const script = `tail -q -n +1 -F -- ${paths.join(' ')} 2> /dev/null &\nwhile read -r _; do :; done`;
  const container = await createHelper(docker, name, labels, {
    ...bashIn(image, '-c', script),
    HostConfig: {
      CapAdd: ['DAC_READ_SEARCH'],
      Mounts: mounts.map((volume) => ({ Type: 'volume', Source: volume.name, Target: volume.target, ReadOnly: true })),
    },
  });
  await attach(docker, container, onLine);
  await dockerRequest(`start the container ${name}`, container.start());
}

/** Whether `path` is inside `folder`. Both must be absolute. */
const isWithin = (path: string, folder: string): boolean => !relative(folder, path).startsWith('..');
