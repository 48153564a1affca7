import { statSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { readTree } from '../../../disk/file-tree.ts';
import { hasPython, hasSupervisor, onMachines } from '../testing/machines.ts';

const files = { 'a/b/c': 'real', 'a/b/d': 'real', 'old/file': 'real' };

async function outputIn(project, script, prepare = () => {}) {
  const { result } = await onMachines(1, (add) => {
    const { disk, sh } = add('n1', { project });
    prepare(disk);
    return sh(`set -e; ${script}`).ended;
  });
  return result.output.split('\n');
}

describe.runIf(hasSupervisor)('the project folder', () => {
  test('can be changed at any depth, in memory and repeatably', async () => {
    const project = folderWith(files);
    const before = readTree(project);
    const script = `echo ly >> a/b/c; rm a/b/d; rm -r old; mkdir old a/b/new; mv a z
      cat z/b/c; find . | sort | xargs; find . -printf '%p %D %i %n %s %A@ %T@ %C@, '`;
    const output = await outputIn(project, script);
    expect(output.slice(0, 2)).toEqual(['really', '. ./old ./z ./z/b ./z/b/c ./z/b/new']);
    expect(readTree(project)).toEqual(before);
    expect(await outputIn(project, script)).toEqual(output);
  });

  test('keeps the time of a real file until it is written', async () => {
    const project = folderWith(files);
    const script = 'chmod 600 a/b/c; mv a z; stat -c %Y z/b/c; echo >> z/b/c; date -ur z/b/c +%F';
    const realSeconds = Math.floor(statSync(`${project}/a/b/c`).mtimeMs / 1000);
    expect(await outputIn(project, script)).toEqual([String(realSeconds), '2026-01-01']);
  });

  test('loses only unsynced changes in a power failure', async () => {
    const project = folderWith(files);
    const { result } = await onMachines(1, async (add) => {
      const { disk, sh } = add('n1', { project });
      await sh('ln a/b/c link; sync; printf ly >> link; sync a/b/c; echo lost >> a/b/d; rm -r old; mv a z').ended;
      await disk.failPower();
      return sh('grep -r . | sort').ended;
    });
    expect(result.output.split('\n')).toEqual(['a/b/c:really', 'a/b/d:real', 'link:really', 'old/file:real']);
  });

  test.runIf(hasPython)('can contain a Unix socket', async () => {
    const script = `from socket import *
server = create_server('a/socket', family=AF_UNIX)
print(socket(AF_UNIX).connect_ex('a/socket'))`;
    const project = folderWith(files);
    const { result } = await onMachines(1, (add) => add('n1', { project }).python(script).ended);
    expect(result.output).toBe('0');
  });

  test('stays writable with volumes and planned files inside it and next to it', async () => {
    const parent = folderWith({ 'project/a/b/c': 'real' });
    const project = `${parent}/project`;
    const output = await outputIn(project, 'touch a/b/e a/data/f ../data/g; cat a/planned a/data/planned', (disk) => {
      disk.addVolume(`${project}/a/data`);
      disk.writeDurably(`${project}/a/planned`, Buffer.from('1'));
      disk.writeDurably(`${project}/a/data/planned`, Buffer.from('2'));
      disk.addVolume(`${parent}/data`);
    });
    expect(output).toEqual(['12']);
  });
});
