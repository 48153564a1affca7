/** Tests third-party images from registries that require a login, and images that need BuildKit. */
import { execFile } from 'node:child_process';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type Docker from 'dockerode';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { findProgram } from '../../installed.ts';
import { whyNoDocker } from '../../testing/docker.ts';
import { openRegistry, type Registry } from '../../testing/registry.ts';
import { machineNode } from '../../testing/tiny-register.ts';
import { connectEngine } from './engine.ts';
import { ensureImageOf } from './image-sources.ts';

describe.skipIf(whyNoDocker !== undefined)('with a registry that requires a password', () => {
  const login = 'somebody:pass:word';
  let docker: Docker;
  let folder: string;
  let registry: Registry;
  const made: string[] = [];
  beforeAll(async () => {
    docker = (await connectEngine()).docker;
    folder = await mkdtemp(join(tmpdir(), 'ftest-images-'));
    registry = await openRegistry(login, [{ path: 'word', content: Buffer.from(folder) }]);
  });
  afterEach(async () => {
    vi.unstubAllEnvs();
    for (const name of made.splice(0)) await docker.getImage(name).remove();
    await rm(join(folder, 'config.json'), { force: true });
  });
  afterAll(async () => {
    registry.close();
    await rm(folder, { recursive: true });
  });

  const ensure = async (source: Parameters<typeof ensureImageOf>[1]): Promise<string> => {
    vi.stubEnv('DOCKER_CONFIG', folder);
    const { name } = await ensureImageOf(docker, source, () => {});
    made.push(name);
    return name;
  };
  const configure = (configuration: object) => writeFile(join(folder, 'config.json'), JSON.stringify(configuration));

  test.skipIf(findProgram('docker') === undefined)('a pull uses the credentials from docker login', async () => {
    const image = `${registry.host}/word:1`;
    await expect(ensure({ image })).rejects.toThrow(/could not pull it: .*no basic auth credentials/);
    const [name, ...password] = login.split(':');
    const args = ['login', registry.host, '--username', name!, '--password', password.join(':')];
    await promisify(execFile)('docker', args, { env: { ...process.env, DOCKER_CONFIG: folder } });
    expect(await ensure({ image })).toBe(image);
  });

  test('a pull uses a credential helper', async () => {
    const [Username, ...secret] = login.split(':');
    const answer = JSON.stringify({ Username, Secret: secret.join(':') });
    const helper = join(folder, 'docker-credential-ftest');
    await writeFile(helper, `#!/bin/sh\n[ "$1 $(cat)" = 'get ${registry.host}' ] && echo '${answer}'\n`);
    await chmod(helper, 0o755);
    vi.stubEnv('PATH', `${folder}:${process.env.PATH}`);
    await configure({ credsStore: 'none', credHelpers: { [registry.host]: 'ftest' } });
    await ensure({ image: `${registry.host}/word:2` });
  });

  test('a Dockerfile can use BuildKit features and a private base image, even if .dockerignore lists it', async () => {
    const base = await ensureImageOf(docker, machineNode, () => {});
    const lines = [
      `FROM ${registry.host}/word:3 AS private`,
      `FROM ${base.name}`,
      'RUN --mount=type=bind,from=private,target=/mnt ["node", "-e", "fs.copyFileSync(\'/mnt/word\', \'/word\')"]',
      'ENTRYPOINT ["node", "-p", "fs.readFileSync(\'/word\', \'utf8\')"]',
    ];
    await writeFile(join(folder, 'Dockerfile'), lines.join('\n'));
    await writeFile(join(folder, '.dockerignore'), '*\n');
    const dockerfile = join(folder, 'Dockerfile');
    await expect(ensure({ dockerfile })).rejects.toThrow(/could not build.*(401 Unauthorized|authorization failed)/s);
    await configure({ auths: { [`http://${registry.host}/v1/`]: { auth: Buffer.from(login).toString('base64') } } });
    const image = await ensure({ dockerfile });
    const { RootFS } = await docker.getImage(image).inspect();
    expect(RootFS?.Layers).toHaveLength(2);
    expect(registry.passwords).toEqual(new Set([login]));
  });
});
