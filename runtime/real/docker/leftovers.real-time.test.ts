import type Docker from 'dockerode';
import { expect, test } from 'vitest';
import { newRunLabels, runLabel } from '../../os/labels.ts';
import { belongsToRun, orphaned, removalOrder, remove } from './leftovers.ts';

test('images are removed before their base images', () => {
  const images = [
    { RepoTags: ['ftest/node:a'], Created: 1 },
    { RepoTags: ['ftest/built:b'], Created: 5 },
    { RepoTags: ['ftest/machine:c'], Created: 5 },
    { RepoTags: ['ftest/program:d', 'ftest/program:e'], Created: 5 },
    { RepoTags: ['ftest/built:f'], Created: 9 },
    { Created: 7 },
  ];
  expect(removalOrder(images)).toEqual([
    'ftest/built:f',
    'ftest/program:d',
    'ftest/program:e',
    'ftest/built:b',
    'ftest/machine:c',
    'ftest/node:a',
  ]);
});

test('the resources of an ended run are orphaned unless they were kept', () => {
  const ofEarlierBoot = (kept: boolean) => {
    const labels = newRunLabels(kept);
    return { ...labels, 'ftest.owner': (labels['ftest.owner'] as string).replace(/^\S+/, 'another-boot') };
  };
  expect([orphaned(ofEarlierBoot(false)), orphaned(ofEarlierBoot(true))]).toEqual([true, false]);
  expect(orphaned(newRunLabels())).toBe(false);
});

test("the containers of a run's pre_start hooks are removed, but those of other Compose projects are not", async () => {
  const removed: string[] = [];
  const removable = (name: string) => ({ remove: async () => removed.push(name) });
  const containers = ['ftest-a', 'ftest-b', 'shop'].map((Id) => ({ Id, Labels: { 'com.docker.compose.project': Id } }));
  const docker = {
    listContainers: async ({ filters }) => containers.filter(({ Labels }) => filters.label[0] in Labels),
    listVolumes: async () => ({ Volumes: [{ Name: 'volume', Labels: { [runLabel]: 'a' } }] }),
    listNetworks: async () => [],
    listImages: async () => [],
    getContainer: removable,
    getVolume: removable,
  } as unknown as Docker;
  await remove(docker, belongsToRun('a'));
  expect(removed).toEqual(['ftest-a', 'volume']);
});

test('a failed removal is reported after everything else has been removed', async () => {
  const removed: string[] = [];
  const removable = (name: string) => ({
    async remove() {
      if (name.startsWith('stuck')) throw Object.assign(new Error('active endpoints'), { statusCode: 403 });
      removed.push(name);
    },
  });
  const items = (...names: readonly string[]) =>
    names.map((name) => ({ Id: name, Name: name, Labels: { [runLabel]: name === 'other' ? 'b' : 'a' } }));
  const docker = {
    listContainers: async () => items('stuck-1', 'container', 'other'),
    listVolumes: async () => ({ Volumes: items('volume') }),
    listNetworks: async () => items('stuck-2', 'network'),
    listImages: async () => items('image', 'other'),
    getImage: removable,
    getContainer: removable,
    getVolume: removable,
    getNetwork: removable,
  } as unknown as Docker;
  await expect(remove(docker, belongsToRun('a'))).rejects.toThrow(/container.*active endpoints/);
  expect(removed).toEqual(['container', 'volume', 'network', 'image']);
});
