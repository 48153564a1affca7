/**
 * Fakes the clock of a node in a container, as described in third-party/fake-clock.ts. libfaketime, its settings file,
 * and a `date` binary for verification are stored on a volume that the node mounts read-only. A helper container
 * updates the file in place.
 */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type Docker from 'dockerode';
import { faketimeLibrary, findProgram } from '../../installed.ts';
import type { Labels } from '../../os/labels.ts';
import { ReplyQueue } from '../../os/reply-queue.ts';
import {
  type ClockedProgram,
  clockEnvironment,
  clockFolder,
  FakeClock,
  neutralSetting,
  requireLibfaketime,
  settingFile,
  settingText,
} from '../../servers/fake-clock.ts';
import { attach, createHelper } from './attached.ts';
import { DockerFailed, dockerRequest } from './engine.ts';
import { bashIn } from './images.ts';
import { tarOf } from './tar.ts';

export interface FakeClockOptions {
  readonly docker: Docker;
  /** The pod image, which has a shell. */
  readonly image: string;
  /** The name of both the volume and the helper container. */
  readonly name: string;
  readonly labels: Labels;
}

/** A fake clock and the mount that the node's container needs for it. */
export interface MountedClock {
  readonly clock: FakeClock;
  readonly mount: Docker.MountSettings;
}

/** Creates the clock's volume and helper container. Throws a DockerFailed if libfaketime is not installed. */
export async function mountClock({ docker, image, name, labels }: FakeClockOptions): Promise<MountedClock> {
  await dockerRequest(`create the volume ${name}`, docker.createVolume({ Name: name, Labels: labels }));
  const container = await createHelper(docker, name, labels, {
    ...bashIn(image, '-c', script),
    HostConfig: { Mounts: [{ Type: 'volume', Source: name, Target: clockFolder }] },
  });
  await dockerRequest(`copy libfaketime to ${name}`, container.putArchive(await archive(), { path: clockFolder }));
  const replies = new ReplyQueue(name);
  const writer = await attach(docker, container, () => replies.deliver());
  await dockerRequest(`start the container ${name}`, container.start());
  const clock = new FakeClock((setting) => {
    writer.write(settingText(setting));
    return dockerRequest('set a clock', replies.expect());
  });
  return { clock, mount: { Type: 'volume', Source: name, Target: clockFolder, ReadOnly: true } };
}

/** Adds the variables that make a node's programs use the fake clock. */
export const environmentWithClock = (environment: Readonly<Record<string, string>>): Readonly<Record<string, string>> =>
  clockEnvironment(join(clockFolder, faketimeLibrary), environment);

/** Returns the container's main program, for clock verification. `name` is the node's id. */
export function programOf(container: Docker.Container, name: string): ClockedProgram {
  const inspect = () => dockerRequest('inspect a container', container.inspect());
  return {
    name,
    isRunning: async () => (await inspect()).State.Running,
    async hasLibrary() {
      const { State } = await inspect();
      // If the process's memory map is unreadable, assume that the library is loaded.
      const maps = await readFile(`/proc/${State.Pid}/maps`, 'utf8').catch(() => '');
      return maps === '' || maps.includes(faketimeLibrary);
    },
    date: () => readClock(container),
  };
}

async function readClock(container: Docker.Container): Promise<string> {
  const command = { Cmd: [`${clockFolder}/date`, '+%s.%N'], AttachStdout: true, AttachStderr: true };
  const exec = await dockerRequest('read a clock', container.exec(command));
  const stream = await dockerRequest('read a clock', exec.start({}));
  const output = new PassThrough();
  container.modem.demuxStream(stream, output, output);
  stream.on('end', () => output.end());
  return (await dockerRequest('read a clock', buffer(output))).toString();
}

async function archive(): Promise<Buffer> {
  const [library, date] = [requireLibfaketime(), findProgram('date')];
  if (date === undefined)
    throw new DockerFailed('clock faults on third-party systems need date: apt-get install coreutils');
  return tarOf([
    { path: faketimeLibrary, content: await readFile(library), executable: true },
    { path: 'date', content: await readFile(date), executable: true },
    { path: settingFile, content: Buffer.from(settingText(neutralSetting)) },
  ]);
}

/** `1<>` opens the file for reading and writing, which does not truncate it. */
const script = `while IFS= read -r setting; do echo "$setting" 1<> ${clockFolder}/${settingFile} && echo; done`;
