/** Finds the variables that a stack's Compose files take from the shell or from `.env`. */
import type { Variables } from '../../../harness/systems/stack.ts';
import type { Config } from './command.ts';

/** Before interpolation, `environment` may still be a list. */
type Uninterpolated = { readonly environment?: readonly string[] | Readonly<Record<string, unknown>> };

/** Returns none if this version of Compose cannot print the files without interpolating them. */
export async function readVariables(config: Config): Promise<Variables> {
  const [files, environment] = await Promise.all([
    config('--no-interpolate', '--format=json'),
    config('--environment'),
  ]);
  if (files.failed) return {};
  const { services = {}, secrets = {} } = JSON.parse(files.stdout);
  const interpolated = [...files.stdout.matchAll(/\$(?:\$|\{?([A-Za-z_]\w*))/g)].flatMap(([, name]) => name ?? []);
  const passed = Object.values<Uninterpolated>(services).flatMap(({ environment }) =>
    Array.isArray(environment)
      ? environment.filter((entry) => !entry.includes('='))
      : Object.entries(environment ?? {}).flatMap(([name, value]) => (value === null ? name : [])),
  );
  const secretNames = Object.values<{ environment?: string }>(secrets).flatMap(({ environment }) => environment ?? []);
  const names = [...interpolated, ...passed, ...secretNames].sort();
  const known = new Map([...environment.stdout.matchAll(/^(\w+)=(.*)$/gm)].map(([, name, value]) => [name, value]));
  return Object.fromEntries(names.map((name) => [name, process.env[name] ?? known.get(name)]));
}
