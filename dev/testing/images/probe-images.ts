/** The images that run the program in probes/, and the files that it examines. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { machine, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Content, Layer, machineFile } from './layer.ts';
import { addAccounts, baseLayer, baseNeeds, defaultPath, type Image, lines, outputOf, type Recipe } from './recipe.ts';

const gcc = '/usr/bin/gcc';
const muslGcc = '/usr/bin/musl-gcc';
const muslLoader = `/lib/ld-musl-${machine()}.so.1`;

// These ids are repeated in probes/probe.h.
const [alice, bob, staff] = [1000, 1001, 50];

function compiledProbe(compiler: string, ...extraFlags: readonly string[]): Content {
  const folder = fileURLToPath(new URL('probes', import.meta.url));
  const sources = readdirSync(folder)
    .filter((name) => /\.[ch]$/.test(name))
    .sort()
    .map((name) => join(folder, name));
  const flags = ['-D_GNU_SOURCE', '-Wall', '-pthread', '-s', ...extraFlags];
  const tools = [gcc, compiler].map((path) => machineFile(path).identity);
  let program: Buffer | undefined;
  return {
    identity: JSON.stringify([tools, flags, sources.map((path) => readFileSync(path, 'utf8'))]),
    read(): Buffer {
      program ??= compile(compiler, [...flags, ...sources.filter((path) => path.endsWith('.c'))]);
      return program;
    },
  };
}

function compile(compiler: string, args: readonly string[]): Buffer {
  const folder = mkdtempSync(join(tmpdir(), 'ftest-probe-'));
  try {
    outputOf(compiler, ...args, '-o', join(folder, 'probe'));
    return readFileSync(join(folder, 'probe'));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function fixtures(probe: Content): Layer {
  const script = lines('#!/bin/sh', 'echo ran');
  const layer = addAccounts(
    new Layer(),
    [`alice:x:${alice}:${alice}::/home/alice:/bin/sh`, `bob:x:${bob}:${bob}::/home/bob:/bin/sh`],
    [
      'wheel:x:10:root',
      'audio:x:29:',
      `staff:x:${staff}:alice`,
      'users:x:100:alice,bob',
      `alice:x:${alice}:`,
      `bob:x:${bob}:`,
    ],
  )
    .folder('/home/alice', 0o750, alice)
    .folder('/home/bob', 0o700, bob)
    .file('/probe', probe, 0o755)
    .file('/fixtures/setuid-probe', probe, 0o4755, bob)
    .file('/fixtures/setgid-probe', probe, 0o2755, 0, staff)
    .file('/fixtures/execute-only-probe', probe, 0o711)
    .file('/fixtures/alice-script', script, 0o700, alice)
    .file('/fixtures/public', 'public')
    .file('/fixtures/root-only', 'root', 0o600)
    .file('/fixtures/alice-only', 'alice', 0o600, alice)
    .file('/fixtures/staff-only', 'staff', 0o660, 0, staff)
    .file('/fixtures/others-only', 'others', 0o006, alice, staff)
    .file('/fixtures/no-access', 'none', 0o4000, bob)
    .file('/fixtures/large-ids', 'large', 0o644, 200_000, 250_000)
    .file('/fixtures/twin-1', 'twin', 0o640, bob, staff)
    .hardLink('/fixtures/twin-2', '/fixtures/twin-1')
    .folder('/fixtures/private', 0o700, alice)
    .file('/fixtures/private/file', 'private')
    .folder('/fixtures/search-only', 0o711)
    .file('/fixtures/search-only/file', 'found')
    .folder('/fixtures/list-only', 0o744)
    .file('/fixtures/list-only/file', 'listed')
    .folder('/fixtures/setgid', 0o2777, 0, staff)
    .folder('/fixtures/sticky', 0o1777)
    .symlink('/fixtures/into-private', '/fixtures/private/file')
    .symlink('/fixtures/above-root', '../../../fixtures/public')
    .symlink('/fixtures/loop', 'loop')
    .symlink('/fixtures/init-output', '/proc/1/fd/1')
    .folder('/changes', 0o777);
  for (const name of ['unlink', 'rename', 'own']) layer.file(`/fixtures/sticky/${name}`, name, 0o666, alice);
  for (const name of ['append', 'chmod', 'chown', 'rename', 'link', 'truncate', 'times', 'replace']) {
    layer.file(`/changes/${name}`, name, 0o664, alice, staff);
  }
  for (const path of [
    '/changes/moved',
    '/changes/emptied',
    '/changes/extended',
    '/data',
    '/named',
    '/nocopy',
    '/covered',
  ]) {
    layer.folder(path, 0o775, alice, staff).file(`${path}/seed`, 'seed', 0o640, bob, staff);
  }
  return layer;
}

const dynamicImage = (base: Layer, compiler: string): Image => ({
  layers: [base, fixtures(compiledProbe(compiler))],
  config: {
    Cmd: ['/probe'],
    Env: [`PATH=/opt/bin:${defaultPath}`, 'FROM_IMAGE=image', 'OVERRIDDEN=image'],
    WorkingDir: '/fixtures',
    Volumes: { '/data': {} },
    ExposedPorts: { '8000/tcp': {} },
  },
});

export const probeImages: Readonly<Record<'glibc' | 'musl' | 'static', Recipe>> = {
  glibc: {
    needs: [...baseNeeds, gcc, '/usr/include/stdio.h'],
    // Like the probe, `true` needs only the C library and its loader.
    describe: () => dynamicImage(baseLayer('debian').librariesOf('/bin/true'), gcc),
  },
  musl: {
    needs: [...baseNeeds, gcc, muslGcc, muslLoader],
    describe: () => dynamicImage(baseLayer('alpine').copy(muslLoader), muslGcc),
  },
  static: {
    needs: [gcc, muslGcc],
    describe: () => ({
      layers: [new Layer().file('/probe', compiledProbe(muslGcc, '-static'), 0o755)],
      config: { Entrypoint: ['/probe'], User: '65532', ExposedPorts: { '8000/tcp': {} } },
    }),
  },
};
