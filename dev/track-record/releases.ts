/** The releases of the track record, and the commands that install them. Each comes from its makers or a distribution. */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { execaSync } from 'execa';
import { root } from '../bench/measured.ts';

export interface Release {
  /** The name of its folder is `NAME-VERSION`. */
  readonly name: string;
  readonly version: string;
  /** The registry, for the manual. */
  readonly origin: string;
  /** A shell script that installs the release into `$DIR`, which exists and is its working folder. */
  readonly script: string;
}

export const conda = (name: string, version: string, packageName = name): Release => ({
  name,
  version,
  origin: 'conda-forge',
  script: `cd .. && rmdir "$DIR" && micromamba create --yes --quiet --prefix "$DIR" --channel conda-forge ${packageName}=${version}`,
});

/** Unpacks Debian's current packages, whose version must start with `version`. Their libraries must be installed. */
export const debian = (name: string, version: string, packages: readonly [string, ...string[]]): Release => ({
  name,
  version,
  origin: 'Debian 12',
  script: `apt-get download ${packages.join(' ')} && ls ${packages[0]}_*${version}* && for each in *.deb; do dpkg --extract "$each" . && rm "$each" || exit; done`,
});

/** Builds a program from its makers' Go module. */
export const go = (name: string, version: string, module: string): Release => ({
  name,
  version,
  origin: 'its Go module',
  script: `CGO_ENABLED=0 GOBIN="$DIR/bin" go install ${module}@v${version}`,
});

/** Copies the jars of the pom.xml in the target's folder. */
export const maven = (target: string, version: string): Release => ({
  name: target,
  version,
  origin: 'Maven Central',
  script: `mvn --quiet -f "$TARGETS/${target}" -D${target}.version=${version} -Djars="$DIR"`,
});

/** Adds Java 8 from conda-forge to a release of jars. */
export const withJava8 = (release: Release): Release => ({
  ...release,
  script: `${conda('openjdk', '8').script} && DIR="$DIR/jars" && ${release.script}`,
});

export const npm = (name: string, version: string): Release => ({
  name,
  version,
  origin: 'npm',
  script: `npm install --ignore-scripts --prefix "$DIR" ${name}@${version}`,
});

export const folderNameOf = ({ name, version }: Release): string => `${name}-${version}`;

/** Installs a release below `parent` unless it is there, and returns its folder. Throws if the installation fails. */
export function install(release: Release, parent: string): string {
  const folder = join(parent, folderNameOf(release));
  if (existsSync(folder)) return folder;
  console.error(`installing ${release.name} ${release.version} from ${release.origin} into ${folder}`);
  mkdirSync(folder, { recursive: true });
  const sources = join(root, 'dev/track-record');
  const env = { DIR: folder, SOURCES: sources, TARGETS: join(sources, '../../targets/real') };
  const { failed } = execaSync('sh', ['-c', release.script], { cwd: folder, env, stdio: 'inherit', reject: false });
  if (!failed) return folder;
  rmSync(folder, { recursive: true, force: true });
  throw new Error(`could not install ${release.name} ${release.version} with: ${release.script}`);
}
