/** Finds the supervisor's executable. If the package has none for this processor, it is compiled on first use. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { cacheFolder } from '../../../harness/support/cache-folder.ts';
import { writeAtomically } from '../../../harness/support/write-atomically.ts';
import { isSupervisorPlatform } from '../../../harness/systems/native-platform.ts';

const sources = fileURLToPath(new URL('supervisor', import.meta.url));

/** The sources of the prebuilt executable. They can be older if this module runs from its own source, as in tests. */
const packedSources = import.meta.url.endsWith('.ts')
  ? join(sources, '../../../../dist/runtime/sim/linux/supervisor')
  : sources;
const prebuilt = `${packedSources}-linux-${process.arch}`;

let executable: string | undefined;

/** Throws a SpecError if the platform is unsupported or the compilation fails. */
export function supervisorExecutable(): string {
  if (executable !== undefined) return executable;
  if (!isSupervisorPlatform()) throw SpecError.unavailable(describeUnsupportedPlatform());
  const cached = join(cacheFolder('supervisor'), digestOf(sources));
  if (!existsSync(cached)) install(cached);
  executable = cached;
  return cached;
}

function digestOf(folder: string): string {
  // Containers for both processors may share one home folder.
  const hash = createHash('sha256').update(process.arch);
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.includes('.'));
  for (const name of names.sort()) hash.update(readFileSync(join(folder, name)));
  return hash.digest('hex').slice(0, 32);
}

function describeUnsupportedPlatform(): string {
  const { platform, arch } = process;
  const subject = 'the simulator runs databases and other native programs only on';
  if (platform === 'linux') return `${subject} x86-64 and arm64, not on ${arch}: use --runtime process or docker`;
  const [system, alternative] =
    platform === 'win32'
      ? ['Windows', 'WSL 2, or use --runtime docker']
      : [platform.replace('darwin', 'macOS'), '--runtime process or docker'];
  return `${subject} Linux, not on ${system}: run ${asTyped('ftest init --devcontainer')} and reopen the project in that container, or use ${alternative}, which cannot repeat a run exactly`;
}

/** Even the prebuilt file is copied, because package managers do not keep its permission to execute. */
function install(path: string): void {
  mkdirSync(cacheFolder('supervisor'), { recursive: true, mode: 0o700 });
  writeAtomically(path, (partial) => {
    if (existsSync(prebuilt) && digestOf(packedSources) === digestOf(sources)) copyFileSync(prebuilt, partial);
    else compile(partial);
    chmodSync(partial, 0o700);
  });
}

function compile(output: string): void {
  const { status, stderr } = spawnSync('sh', [join(sources, 'build.sh'), output], { encoding: 'utf8' });
  if (status === 0) return;
  throw SpecError.unavailable(
    `cannot compile the supervisor of native programs: install a C compiler, for example with apt-get install gcc libc6-dev, or use --runtime process\n${stderr.trim()}`,
  );
}
