/** Finds, loads, and validates ftest.config.ts, or a cluster file in its place. */

import { existsSync, readFileSync, statSync } from 'node:fs';
import module, { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { getOrInsert } from '../../checkers/group-by.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { locationOf, reasonOf } from '../../harness/diagnostics/error-location.ts';
import { specOptions } from '../../harness/options/spec-options.ts';
import { upgradedSpecsOf } from '../../harness/parts/versions.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import { debugging } from '../../harness/run/step-limit.ts';
import { setSecretNames } from '../../harness/secrets/credential-names.ts';
import { clusterFileName, isClusterFile } from '../../harness/spec/cluster-file-name.ts';
import { isDriven, type TestSpec } from '../../harness/spec/spec.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { unnamedStack } from '../../harness/systems/stack.ts';
import { exampleHint } from '../example-hint.ts';
import type { Freshness } from '../inputs/shared-inputs.ts';
import { withStack } from '../inputs/stack-target.ts';
import { withImages } from '../inputs/test-images.ts';
import { builtInTargets, createRegistry, fullTargetName } from '../registry.ts';
import { type Config, defineConfig } from './define-config.ts';
import { sharedTransform } from './shared-translations.ts';
import { markUneditedTemplates } from './unedited-templates.ts';

/** The default file names, in order of preference. */
export const defaultConfigNames = ['ftest.config.ts', 'ftest.config.mts', 'ftest.config.js', 'ftest.config.mjs'];

export interface LoadedConfig extends ReturnType<typeof defineConfig> {
  /** The path as the user gave it, or the default name that was found. */
  readonly path: string;
}

/** Loads the named config file, or the default one if it exists. Throws a BadInput if it cannot be loaded. */
export async function findConfig(explicitPath: string | undefined): Promise<LoadedConfig | undefined> {
  const path = explicitPath ?? [...defaultConfigNames, clusterFileName].find((name) => existsSync(name));
  return path === undefined ? undefined : load(path);
}

/**
 * Like `findConfig`, for a test of the given target, or of the cluster file's if there is none. The default cluster file is read
 * only if no other target has the name, so that an unfinished one does not stop other tests.
 */
export async function findConfigFor(
  target: string | undefined,
  explicitPath: string | undefined,
): Promise<LoadedConfig | undefined> {
  if (explicitPath !== undefined || !existsSync(clusterFileName)) return findConfig(explicitPath);
  if (target === undefined) return load(clusterFileName);
  const config = defaultConfigNames.some((name) => existsSync(name)) ? await findConfig(undefined) : undefined;
  const isBuiltIn = builtInTargets.has(fullTargetName(target)) || target === unnamedStack;
  return isBuiltIn || config?.targets.some(({ name }) => name === target) ? config : load(clusterFileName);
}

/** Creates a registry with the parts that a spec may name. Throws a BadInput if its config file cannot be loaded. */
export async function partsOf({ config, program }: TestSpec): Promise<Registry> {
  if (program !== undefined) return createRegistry({ isProgram: true });
  return createRegistry(config === undefined ? {} : { custom: await load(config) });
}

/** Gives the spec's target its stack and its images. */
export const withInputs = async (parts: Registry, spec: TestSpec, freshness: Freshness): Promise<Registry> =>
  withImages(await withStack(parts, spec, freshness), spec, freshness);

/** Creates the registry with which a spec can run. */
export const registryOf = async (spec: TestSpec, freshness: Freshness = 'fresh'): Promise<Registry> =>
  withInputs(await partsOf(spec), spec, freshness);

const loadedParts = new Map<string | boolean, Promise<Registry>>();
const registries = new Map<string, Promise<Registry>>();

/** Like `registryOf`, for a worker. It loads each config file only once. */
export async function cachedRegistryOf(spec: TestSpec): Promise<Registry> {
  const parts = await getOrInsert(loadedParts, spec.config ?? spec.program !== undefined, () => partsOf(spec));
  const { compose, service, profile, imageArchive } = specOptions(spec);
  if (compose === undefined && parts.targets.get(spec.target)?.kind !== 'server') return parts;
  const versions = [spec, ...upgradedSpecsOf(spec)]
    .map(specOptions)
    .map((each) => [each.image, each.dockerfile, each.targetOption, each.programDir]);
  const target = [spec.config, spec.target, spec.runtime, spec.nodes, isDriven(spec)];
  const key = JSON.stringify([target, versions, compose, service, profile, imageArchive]);
  return getOrInsert(registries, key, () => withInputs(parts, spec, 'inherited'));
}

/** Throws a BadInput that names the file and, if possible, the line. */
async function load(path: string): Promise<LoadedConfig> {
  if (!statSync(path, { throwIfNoEntry: false })?.isFile()) {
    throw BadInput.fileAccess(
      `cannot find the config file ${path}: check the current folder, or pass --config${exampleHint(path)}`,
    );
  }
  const defaultExport = isClusterFile(path)
    ? { targets: [(await import('./cluster-target.ts')).loadClusterFile(path)] }
    : await evaluate(path);
  if (defaultExport === undefined) {
    throw BadInput.invalidDefinition(
      `${path} has no default export: write export default defineConfig({ targets: [ … ] })`,
    );
  }
  try {
    const config = defineConfig(defaultExport as Config);
    markUneditedTemplates(config, readFileSync(path, 'utf8'));
    // Every thread that runs the target loads its config.
    setSecretNames(config.secrets ?? {});
    return { path, ...config };
  } catch (error) {
    throw BadInput.invalidDefinition(`cannot load ${path}: ${reasonOf(error)}`, error);
  }
}

/** Loads what a config file gets when it imports 'ftest'. A package's own name resolves to the running copy. */
export const publicModule = (): Promise<object> => import('ftest');

/** Evaluates the file and returns its default export. Its imports of 'ftest' resolve to the running copy. */
async function evaluate(path: string): Promise<unknown> {
  const file = resolve(path);
  preferRunningCopy(file);
  const [{ createJiti }, ftest] = await Promise.all([import('jiti'), publicModule()]);
  // Disable the cache, which would leave files on disk and could be stale.
  const jiti = createJiti(file, {
    fsCache: false,
    interopDefault: false,
    virtualModules: { ftest },
    sourceMaps: debugging.isOn,
    transform: sharedTransform(createJiti(file, { fsCache: false })),
  });
  const idle = whenIdle();
  try {
    const loaded = jiti.import<{ readonly default?: unknown }>(file);
    return (await Promise.race([loaded, idle.ended])).default;
  } catch (error) {
    const location = locationOf(error);
    throw BadInput.invalidDefinition(
      `cannot load ${path}: ${location === undefined ? '' : `${location}: `}${reasonOf(error)}`,
      error,
    );
  } finally {
    idle.forget();
  }
}

/** `ended` rejects if the event loop empties, which means that a top-level await can never finish. */
function whenIdle(): { readonly ended: Promise<never>; forget(): void } {
  let listener = (): void => {};
  const ended = new Promise<never>((_, reject) => {
    listener = () => reject(new Error('a top-level await never finished'));
  });
  process.once('beforeExit', listener);
  return { ended, forget: () => process.off('beforeExit', listener) };
}

type Resolve = (specifier: string, context: object, next: (specifier: string, context: object) => unknown) => unknown;

let isRedirected = false;

const installationOf = (importer: string): string | undefined =>
  orUndefined(() => createRequire(importer).resolve('ftest/package.json'));

/**
 * Has no effect unless `file` would import another installation. Otherwise it applies to this thread from now on.
 *
 *
 * Makes a config file's imports of 'ftest' resolve to the running installation. jiti does that for the files that it
 * compiles, but it leaves ES modules to Node, which would load a second copy with classes of its own.
 */
function preferRunningCopy(file: string): void {
  const [importedCopy, runningCopy] = [installationOf(file), installationOf(import.meta.url)];
  if (isRedirected || importedCopy === undefined || runningCopy === undefined || importedCopy === runningCopy) return;
  isRedirected = true;
  const parentURL = import.meta.url;
  const resolve: Resolve = (name, context, next) => next(name, name === 'ftest' ? { ...context, parentURL } : context);
  const { registerHooks } = module as { registerHooks?(hooks: { resolve: Resolve }): void };
  if (registerHooks !== undefined) return void registerHooks({ resolve });
  // Before Node 22.15, a hook must be a module of its own.
  const source = `export const resolve = (name, context, next) =>
    next(name, name === 'ftest' ? { ...context, parentURL: ${JSON.stringify(parentURL)} } : context);`;
  module.register(`data:text/javascript,${encodeURIComponent(source)}`);
}
