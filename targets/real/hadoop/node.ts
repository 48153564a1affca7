/** The image and files of a node that runs Hadoop's libraries. */
import type { ImageSource, Member, NodePlan } from '../../../harness/systems/server-definition.ts';
import { imageOfJars } from '../java/jars.ts';
import { configuration, jarsFor, type Program, sourceFilesOf, volume } from './program.ts';

type System = Program['system'];

/** The programs that Hadoop calls when its native library is missing. */
const tools = [
  { name: 'bash', debianPackage: 'bash' },
  ...['chmod', 'df', 'du', 'id', 'ls', 'rm', 'stat', 'tr'].map((name) => ({ name, debianPackage: 'coreutils' })),
];

function imageOf(systems: readonly System[], nodePrograms: readonly Program[]): ImageSource {
  // No official image has these jars at these paths.
  const images = systems
    .map((system) => ({ system, programDir: nodePrograms.find((each) => each.system === system)?.programDir }))
    .map((each) => imageOfJars({ ...each, jars: jarsFor(each), official: '' }))
    .filter((image) => 'programs' in image);
  const programs = new Map(images.flatMap((image) => image.programs).map((program) => [program.name, program]));
  const installation = images.find((_, i) => systems[i] === 'spark')?.installation ?? images[0]?.installation;
  return {
    ...(installation && { installation }),
    programs: [...programs.values(), ...tools],
    files: [...new Set(images.flatMap(({ files = [] }) => files))],
  };
}

interface Node {
  readonly systems: readonly System[];
  readonly programs: readonly Program[];
  readonly members: readonly Member[];
  /** File contents by name, relative to the configuration folder. */
  readonly files: Readonly<Record<string, string>>;
}

/** Returns a plan without commands. The caller adds them as bash scripts. */
export function nodePlan({ systems, programs, members, files }: Node): NodePlan {
  const hosts = ['127.0.0.1 localhost\n', ...members.map(({ address, id }) => `${address} ${id}\n`)].join('');
  return {
    image: imageOf(systems, programs),
    entrypoint: ['bash', '-c'],
    files: Object.fromEntries([
      // Hadoop rejects a user that has no name.
      ['/etc/passwd', 'root:x:0:0::/:/bin/sh\n'],
      ...Object.entries({ ...files, hosts }).map(([name, text]) => [`${configuration}/${name}`, text]),
      ...programs.flatMap(sourceFilesOf),
    ]),
    volumes: [volume],
    workingFolder: volume,
    user: '0:0',
  };
}
