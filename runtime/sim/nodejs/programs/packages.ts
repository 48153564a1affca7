/** Reads the files that describe a program's packages. */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import type { Untyped } from '../../machine/running.ts';

/** Returns the nearest file with this name in a folder or above it, without leaving an installed package. */
export function nearest(name: string, folder: string): string | undefined {
  if (existsSync(join(folder, name))) return join(folder, name);
  return dirname(folder) === folder || basename(folder) === 'node_modules' ? undefined : nearest(name, dirname(folder));
}

/** Returns the folder of the installed package that contains a file, if there is one. */
export const packageOf = (file: string): string | undefined =>
  /.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/.exec(file)?.[0];

export const isInPackage = (file: string, name: string): boolean =>
  packageOf(file)?.replaceAll('\\', '/').endsWith(`/node_modules/${name}`) === true;

/**
 * Whether the package of `requirer` can do without the package of `file`. A package for one processor is listed as optional
 * only so that the others are not installed.
 */
export function isOptional(file: string, requirer: string): boolean {
  const [config, requirers] = [file, requirer].map((each) => {
    const manifest = nearest('package.json', packageOf(each) ?? dirname(each));
    return manifest === undefined ? {} : JSON.parse(readFileSync(manifest, 'utf8'));
  });
  if (config.cpu !== undefined) return false;
  return (
    config.name in Object(requirers.optionalDependencies) || requirers.peerDependenciesMeta?.[config.name]?.optional
  );
}

export const tsconfigOf = (file: string): string | undefined =>
  packageOf(file) === undefined ? nearest('tsconfig.json', dirname(file)) : undefined;

/** Returns two sections of a `tsconfig.json`, merged with those of the files that it extends. */
export function readTsconfig(tsconfig: string | undefined): Record<'compilerOptions' | 'ts-node', Untyped> {
  if (tsconfig === undefined) return { compilerOptions: {}, 'ts-node': {} };
  const json = readFileSync(tsconfig, 'utf8')
    .replace(/("(?:\\.|[^"\\])*")|\/\/.*|\/\*[\s\S]*?\*\//g, '$1')
    .replace(/("(?:\\.|[^"\\])*")|,(?=\s*[\]}])/g, '$1');
  const config = JSON.parse(json.trim() || '{}');
  const inherited = [config.extends ?? []].flat().map((base: string) => {
    for (const id of [base.endsWith('.json') ? base : `${base}.json`, `${base}/tsconfig.json`, base]) {
      try {
        return readTsconfig(createRequire(tsconfig).resolve(id));
      } catch {}
    }
    return {};
  });
  const merged = (section: string): object => Object.assign({}, ...[...inherited, config].map((each) => each[section]));
  return { compilerOptions: merged('compilerOptions'), 'ts-node': merged('ts-node') };
}
