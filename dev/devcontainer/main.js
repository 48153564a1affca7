/**
 * `npm run nightly -- devcontainer`: builds the container that `init --devcontainer` writes for the tutorial's project, and
 * follows the tutorial in it without a network. The base image is a stand-in, made from Debian's packages and this machine's
 * Node.js. It needs root, Docker, and mmdebstrap.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { run } from '../testing/run-program.js';
import { tutorialCommands } from '../testing/tutorial-commands.js';

const checkout = join(import.meta.dirname, '../..');
const [baseImage, image] = ['base', 'container'].map((name) => `ftest-nightly-${name}-${process.pid}`);

function createProject(folder, project) {
  const packing = ['pack', '--silent', '--ignore-scripts', '--pack-destination', folder];
  const tarball = join(folder, run('npm', packing, { cwd: checkout }).trim());
  mkdirSync(project);
  run('npm', ['init', '--yes'], { cwd: project });
  run('npm', ['install', '--silent', '--no-audit', tarball, 'express', 'pg', 'vitest'], { cwd: project });
  process.stdout.write(run('npx', ['ftest', 'init', '--devcontainer'], { cwd: project }));
}

function buildImage(folder, project) {
  const [archive, prefix] = [join(folder, 'base.tar'), dirname(dirname(process.execPath))];
  const hooks = [
    `copy-in ${process.execPath} /usr/local/bin`,
    'mkdir -p "$1/usr/local/lib/node_modules"',
    `copy-in ${prefix}/lib/node_modules/npm /usr/local/lib/node_modules`,
    ...['npm', 'npx'].map((name) => `ln -s ../lib/node_modules/npm/bin/${name}-cli.js "$1/usr/local/bin/${name}"`),
    // The real image has this user.
    'chroot "$1" useradd --uid 1000 node',
  ];
  const options = ['--quiet', '--variant=minbase', ...hooks.map((hook) => `--customize-hook=${hook}`)];
  run('mmdebstrap', [...options, 'bookworm', archive]);
  run('docker', ['import', archive, baseImage]);
  const building = ['build', '--quiet', '--network=host', `--build-arg=IMAGE=${baseImage}`, `--tag=${image}`];
  run('docker', [...building, join(project, '.devcontainer')]);
}

function followTutorial(project) {
  const text = readFileSync(join(project, '.devcontainer/devcontainer.json'), 'utf8');
  const { runArgs, remoteUser } = JSON.parse(text.replace(/^ *\/\/.*/gm, ''));
  const expect = (command, exitCode, pattern, options = runArgs) => {
    run('chown', ['--recursive', '1000:1000', project]);
    const place = ['--network=none', `--user=${remoteUser}`, `--volume=${project}:/project`, '--workdir=/project'];
    const args = ['run', '--rm', ...place, ...options, image, 'sh', '-c', `${command} 2>&1`];
    const { status, stdout, stderr } = spawnSync('docker', args, { encoding: 'utf8' });
    process.stdout.write(`$ ${command}\n${stdout}${stderr}`);
    assert.match(stdout.replace(/\s+/g, ' '), pattern);
    assert.equal(status, exitCode);
  };
  expect('id', 0, /^uid=1000/);
  // Only a host with AppArmor needs the third option.
  for (const needed of runArgs.filter((option) => !option.includes('apparmor'))) {
    const others = runArgs.filter((option) => option !== needed);
    expect('npx ftest doctor', 1, /cannot run native programs here/, others);
  }
  for (const { command, exitCode } of tutorialCommands(project)) expect(command, exitCode, /./);
}

const folder = mkdtempSync(join(tmpdir(), 'ftest-devcontainer-'));
try {
  // apt downloads as another user.
  chmodSync(folder, 0o755);
  const project = join(folder, 'project');
  createProject(folder, project);
  buildImage(folder, project);
  followTutorial(project);
} finally {
  spawnSync('docker', ['image', 'rm', image, baseImage]);
  rmSync(folder, { recursive: true, force: true });
}
