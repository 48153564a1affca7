/**
 * The clock of a node in a container: pods/fake-clock.ts says how it is faked. Library, file, and a `date` to look by lie
 * on a volume that the node cannot write to. A container of its own writes the file in place.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type Docker from 'dockerode';
import { faketimeLibrary, faketimePackage, findLibfaketime, findProgram } from '../installed.ts';
import type { Labels } from '../os/labels.ts';
import {
  type ClockedProgram,
  clockEnvironment,
  clockFolder,
  FakeClock,
  rightSetting,
  settingFile,
  settingText,
} from '../third-party/fake-clock.ts';
import { attach, hostDefaults, stdinOf } from './attached.ts';
import { ask, DockerFailed } from './engine.ts';
import { podProgramFolder } from './images.ts';
import { tarOf } from './tar.ts';

export interface FakeClockOptions {
  readonly docker: Docker;
  /** Of pods: it has a shell. */
  readonly image: string;
  /** Of the volume, and of the container that writes to it. */
  readonly name: string;
  readonly labels: Labels;
}

/** What the node's container must have. */
export interface MountedClock {
  readonly clock: FakeClock;
  readonly mount: Docker.MountSettings;
}

/** Throws a DockerFailed where this machine has no libfaketime. */
export async function mountClock(options: FakeClockOptions): Promise<MountedClock> {
  const { docker, name, labels } = options;
  await ask(`create the volume ${name}`, docker.createVolume({ Name: name, Labels: labels }));
  const container = await ask(`create the container ${name}`, docker.createContainer(configuration(options)));
  await ask(`place libfaketime in ${name}`, container.putArchive(await archive(), { path: clockFolder }));
  const waiting: (() => void)[] = [];
  const writer = await attach(docker, container, () => waiting.shift()?.());
  await ask(`start the container ${name}`, container.start());
  const clock = new FakeClock((setting) => {
    const written = new Promise<void>((resolve) => {
      waiting.push(resolve);
    });
    writer.write(settingText(setting));
    return ask('set a clock', written);
  });
  return { clock, mount: { Type: 'volume', Source: name, Target: clockFolder, ReadOnly: true } };
}

/** What the node's programs must be started with, besides what they are started with in any case. */
export const environmentWithClock = (environment: Readonly<Record<string, string>>): Readonly<Record<string, string>> =>
  clockEnvironment(join(clockFolder, faketimeLibrary), environment);

/** The container's own program, with the name of its node. */
export function programOf(container: Docker.Container, name: string): ClockedProgram {
  const inspect = () => ask('inspect a container', container.inspect());
  return {
    name,
    runs: async () => (await inspect()).State.Running,
    async hasLibrary() {
      const { State } = await inspect();
      // Of one that cannot be looked at nothing is known.
      const maps = await readFile(`/proc/${State.Pid}/maps`, 'utf8').catch(() => '');
      return maps === '' || maps.includes(faketimeLibrary);
    },
    date: () => readClock(container),
  };
}

async function readClock(container: Docker.Container): Promise<string> {
  const exec = await ask(
    'look at a clock',
    container.exec({ Cmd: [`${clockFolder}/date`, '+%s.%N'], AttachStdout: true, AttachStderr: true }),
  );
  const stream = await ask('look at a clock', exec.start({}));
  const both = new PassThrough();
  container.modem.demuxStream(stream, both, both);
  stream.on('end', () => both.end());
  return (await ask('look at a clock', buffer(both))).toString();
}

async function archive(): Promise<Buffer> {
  const [library, date] = [findLibfaketime(), findProgram('date')];
  if (library === undefined)
    throw new DockerFailed(`the clocks of third-party systems need libfaketime: apt-get install ${faketimePackage}`);
  if (date === undefined)
    throw new DockerFailed('the clocks of third-party systems need date: apt-get install coreutils');
  return tarOf([
    { path: faketimeLibrary, content: await readFile(library), executable: true },
    { path: 'date', content: await readFile(date), executable: true },
    { path: settingFile, content: Buffer.from(settingText(rightSetting)) },
  ]);
}

/** `1<>` opens the file for reading and writing, and so does not empty it. */
const script = `while IFS= read -r setting; do echo "$setting" 1<> ${clockFolder}/${settingFile} && echo; done`;

const configuration = ({ image, name, labels }: FakeClockOptions): Docker.ContainerCreateOptions => ({
  ...stdinOf(labels),
  name,
  Image: image,
  Cmd: [`${podProgramFolder}/bash`, '-c', script],
  Env: [`PATH=${podProgramFolder}`],
  Labels: labels,
  HostConfig: {
    ...hostDefaults(),
    NetworkMode: 'none',
    Mounts: [{ Type: 'volume', Source: name, Target: clockFolder }],
  },
});
