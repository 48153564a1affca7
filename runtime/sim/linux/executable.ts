/** Finds the supervisor's executable. A package that was built on Linux has it; otherwise it is compiled on first use. */
import { spawnSync } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { chmodSync, copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SpecError } from '../../../harness/spec/spec.ts';
import { cacheFolder } from '../../../harness/support/cache-folder.ts';
import { unsupportedPlatformReason } from '../../../harness/systems/native-platform.ts';

const sources = fileURLToPath(new URL('supervisor', import.meta.url));
const prebuilt = `${sources}-linux-x64`;

let executable: string | undefined;

/** Throws a SpecError if the platform is unsupported or the compilation fails. */
export function supervisorExecutable(): string {
  if (executable !== undefined) return executable;
  const reason = unsupportedPlatformReason();
  if (reason !== undefined) throw SpecError.unavailable(reason);
  const hash = createHash('sha256');
  const names = readdirSync(sources, { recursive: true, encoding: 'utf8' }).filter((name) => name.includes('.'));
  for (const name of names.sort()) hash.update(readFileSync(join(sources, name)));
  const cached = join(cacheFolder('supervisor'), hash.digest('hex').slice(0, 32));
  if (!existsSync(cached)) install(cached);
  executable = cached;
  return cached;
}

/** Even the prebuilt file is copied, because package managers do not keep its permission to execute. */
function install(path: string): void {
  const partial = `${path}.${randomUUID()}`;
  mkdirSync(cacheFolder('supervisor'), { recursive: true, mode: 0o700 });
  if (existsSync(prebuilt)) copyFileSync(prebuilt, partial);
  else compile(partial);
  chmodSync(partial, 0o700);
  renameSync(partial, path);
}

function compile(output: string): void {
  const { status, stderr } = spawnSync('sh', [join(sources, 'build.sh'), output], { encoding: 'utf8' });
  if (status === 0) return;
  throw SpecError.unavailable(
    `cannot compile the supervisor of native programs: install a C compiler, for example with apt-get install gcc libc6-dev, or use --runtime process\n${stderr.trim()}`,
  );
}
