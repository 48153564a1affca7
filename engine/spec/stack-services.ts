/** Lists the services of a Compose stack that clients could call, for `ftest init`. */
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { declaredPorts, type Service } from '../../runtime/compose/project.ts';
import { parseDockerfile } from './dockerfile.ts';

export interface StackServices {
  /** The services that keep running. The most likely entry point of the application comes first. */
  readonly names: readonly string[];
  /** The service that gets the requests of a test by default. */
  readonly front: string | undefined;
  readonly hasPostgres: boolean;
  /** Throws a SpecError unless clients can call these services, each given as `name` or `name:port`. */
  check(calledServices: readonly string[]): void;
}

/** The default ports of common databases and brokers, which stacks often publish for debugging. */
const backingPorts = [1433, 2181, 2379, 3306, 4222, 5432, 5672, 6379, 9042, 9092, 9200, 11211, 27017];

/** Throws a SpecError if the Compose files are missing or invalid. */
export async function readStackServices(compose: readonly string[]): Promise<StackServices> {
  const { containersOf, frontServiceOf, readStack } = await import('../../runtime/compose/stack.ts');
  const { project } = await readStack({ compose });
  const nodes = containersOf(project, [], undefined, []).filter(({ isNode }) => isNode);
  const ports = new Map<string, readonly number[]>();
  for (const { name, service } of nodes) ports.set(name, await knownPortsOf(service));
  const rank = (name: string): number => {
    const [{ build, depends_on, ports: published }, known] = [project.services[name]!, ports.get(name)!];
    // Each sign outweighs all later ones.
    const hints = [known.length > 0, !known.some((port) => backingPorts.includes(port)), build, published, depends_on];
    return hints.reduce<number>((sum, hint) => 2 * sum + (hint ? 1 : 0), 0);
  };
  return {
    names: [...ports.keys()].sort((a, b) => rank(b) - rank(a)),
    front: frontServiceOf(project),
    hasPostgres: [...ports.values()].some((known) => known.includes(5432)),
    check(calledServices) {
      const problems = calledServices
        .filter((name) => ports.get(name)?.length === 0)
        .map((name) => `service ${name} declares no port: name one, as in --service ${name}:8080`);
      containersOf(project, calledServices, undefined, problems);
      if (problems.length > 0) throw SpecError.invalidValue(problems.join('; '));
    },
  };
}

/** Returns the ports in the Compose files, or else those that are known without building or pulling the image. */
async function knownPortsOf(service: Service): Promise<readonly number[]> {
  const { build, image = '' } = service;
  if (declaredPorts(service).length > 0) return declaredPorts(service);
  if (build !== undefined) {
    const path = resolve(build.context ?? '', build.dockerfile ?? 'Dockerfile');
    return existsSync(path) ? parseDockerfile(readFileSync(path, 'utf8')).ports : [];
  }
  const { connectEngine } = await import('../../runtime/real/docker/engine.ts');
  const { exposedPortsOf } = await import('../../runtime/real/compose/stack-images.ts');
  return connectEngine()
    .then(({ docker }) => exposedPortsOf(docker, image))
    .catch(() => []);
}
