/** Lists the packages that a Node.js project gets through its dependencies, from its lock file or from the installed packages. */
import { capturesOf, type ProjectFiles } from '../files.ts';

interface Package {
  readonly dependencies?: object;
  readonly optionalDependencies?: object;
  readonly peerDependencies?: object;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean } | null>>;
}

/** Lists the packages that npm installs for a package. An ORM names every client that it supports as an optional peer. */
export const installedFor = (each: Package): readonly string[] => [
  ...Object.keys({ ...each.dependencies, ...each.optionalDependencies }),
  ...Object.keys(each.peerDependencies ?? {}).filter((name) => !each.peerDependenciesMeta?.[name]?.optional),
];

/** A framework reaches its database client within a few steps. */
const depthMax = 3;

/** ftest itself depends on database clients, so a plain list of the locked packages would always have them. */
export function indirectPackagesOf(files: ProjectFiles, direct: readonly string[]): readonly string[] {
  const folders = ['.', ...files.foldersAbove];
  const locked = new Map(folders.toReversed().flatMap((folder) => lockedIn(files, folder)));
  function dependenciesOf(name: string): readonly string[] {
    const manifest = files.firstOf(...folders.map((folder) => `${folder}/node_modules/${name}/package.json`));
    if (manifest === undefined) return locked.get(name) ?? [];
    return installedFor(files.json<Package>(manifest));
  }

  const reached = new Set(direct);
  let latest = direct;
  for (let depth = 0; depth < depthMax; depth++) {
    const found = new Set(latest.filter((name) => name !== 'ftest').flatMap(dependenciesOf));
    latest = [...found].filter((name) => !reached.has(name));
    for (const name of latest) reached.add(name);
  }
  return [...reached];
}

type Entry = readonly [name: string, dependencies: readonly string[]];

function lockedIn(files: ProjectFiles, folder: string): readonly Entry[] {
  const { packages } = files.json<{ packages: Record<string, Package | null> }>(`${folder}/package-lock.json`);
  const ofNpm = Object.entries(packages ?? {}).map(
    ([path, each]): Entry => [path.replace(/.*node_modules\//, ''), installedFor(each ?? {})],
  );
  return [...ofNpm, ...['yarn.lock', 'pnpm-lock.yaml'].flatMap((name) => blocksIn(files.text(`${folder}/${name}`)))];
}

/** Yarn and pnpm write a paragraph for each package, which starts with `name@version`. */
function blocksIn(lockFile: string): readonly Entry[] {
  return lockFile.split('\n\n').flatMap((block): Entry[] => {
    const name = /^ *["'/]*(@?[\w./-]+)@/m.exec(block)?.[1];
    const list = /^( +)dependencies:\n((?:\1 .*\n?)+)/m.exec(block)?.[2];
    return name && list ? [[name, capturesOf(list, /^ +["']?([@\w./-]+)/gm)]] : [];
  });
}
