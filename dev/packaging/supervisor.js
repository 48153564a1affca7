/** Packs the supervisor. If a package lacks the executable for a processor, ftest compiles the source on first use. */
import { execFile, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { digestOf } from './freshness.js';

const folder = 'runtime/sim/linux/supervisor';

/** Has an executable for each combination of sources and compiler. */
const cacheFolder = 'node_modules/.cache/ftest-supervisor';

/** The executable is linked statically, so that it runs on any distribution. */
const flags = ['-static', '-s'];

/** Debian's name for the cross compiler of each value of `process.arch`. */
const crossCompilers = { x64: 'x86_64-linux-gnu-gcc', arm64: 'aarch64-linux-gnu-gcc' };

const isNative = (processor) => process.platform === 'linux' && process.arch === processor;

const compilerFor = (processor) => (isNative(processor) ? process.env.CC || 'cc' : crossCompilers[processor]);

/** Is empty if the compiler is not installed. */
const versionOf = (compiler) => spawnSync(`${compiler} --version`, { shell: true, encoding: 'utf8' }).stdout;

/** Returns a text that changes if the compiler for a processor is installed, replaced, or updated. */
export function describeCompiler(processor = process.arch) {
  const compiler = compilerFor(processor);
  return JSON.stringify([process.platform, processor, compiler, versionOf(compiler), flags]);
}

export const supervisorSources = (root) =>
  readdirSync(join(root, folder), { recursive: true })
    .filter((name) => name.includes('.'))
    .map((name) => `${folder}/${name}`);

/** Adds an executable to the sources in `dist`. Resolves with whether the compiler succeeded. */
async function addExecutable(root, dist, processor) {
  const cached = join(root, cacheFolder, digestOf(dist, supervisorSources(dist), describeCompiler(processor)));
  if (!existsSync(cached)) {
    const partial = `${cached}.${process.pid}`;
    const env = { ...process.env, CC: compilerFor(processor) };
    mkdirSync(join(root, cacheFolder), { recursive: true });
    try {
      await promisify(execFile)('sh', [join(dist, folder, 'build.sh'), partial, ...flags], { env });
    } catch {
      return false;
    }
    renameSync(partial, cached);
  }
  cpSync(cached, join(dist, `${folder}-linux-${processor}`));
  return true;
}

export function packSupervisorSource(root, dist) {
  cpSync(join(root, folder), join(dist, folder), { recursive: true });
}

/** On Linux, adds the executable for this machine to a build. Resolves with false if an installed compiler has failed. */
export async function compileSupervisor(root, dist) {
  const processor = Object.keys(crossCompilers).find(isNative);
  if (processor === undefined || !versionOf(compilerFor(processor))) return true;
  return addExecutable(root, dist, processor);
}

/** Adds the executables for other machines to a build. Resolves with the cross compilers that are missing or have failed. */
export async function crossCompileSupervisor(root, dist) {
  const failed = [];
  for (const [processor, compiler] of Object.entries(crossCompilers)) {
    if (!isNative(processor) && !(await addExecutable(root, dist, processor))) failed.push(compiler);
  }
  return failed;
}
