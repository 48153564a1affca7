/** Gives a test's target the unpacked images that the simulator runs. */

import { specOptions } from '../../harness/options/spec-options.ts';
import { upgradedSpecsOf } from '../../harness/parts/versions.ts';
import type { Announce } from '../../harness/run/interfaces.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import { isDriven, type TestSpec } from '../../harness/spec/spec.ts';
import {
  imageKeyOf,
  simulatedImageOf,
  type WholeImage,
  withNamedImage,
} from '../../harness/systems/container-settings.ts';
import { databaseOfNode } from '../../harness/systems/databases.ts';
import type { NodePlan, ServerDefinition } from '../../harness/systems/server-definition.ts';
import { withKind } from '../../harness/systems/target-kind.ts';
import type { UnpackedImage } from '../../harness/systems/unpacked-image.ts';
import { plansOf } from '../../harness/systems/validate-target.ts';
import type { StackSystem } from '../../runtime/compose/stack.ts';
import { findProgram } from '../../runtime/installed.ts';
import type { ImageFinder } from './image-finder.ts';
import { type Freshness, sharedInput } from './shared-inputs.ts';
import { withStandIns } from './stack-target.ts';

const toStderr: Announce = (text) => void process.stderr.write(text);

/** Finds something unless it is inherited. Only then is Docker's client loaded. */
type Lookup = <Value>(name: unknown, find: (finder: ImageFinder) => Promise<Value>) => Promise<Value>;

/** Returns the same registry if the test needs no images. A driven run needs those of a stack in any runtime, to find its databases. */
export async function withImages(
  registry: Registry,
  spec: TestSpec,
  freshness: Freshness,
  announce = toStderr,
): Promise<Registry> {
  const system = registry.targets.get(spec.target);
  if (system?.kind !== 'server' || !(spec.runtime === 'sim' || (system.stack && isDriven(spec)))) return registry;
  const { imageArchive: archives = [] } = specOptions(spec);
  const lookUp: Lookup = (name, find) =>
    sharedInput([name, archives], freshness, async () => {
      const { ImageFinder } = await import('./image-finder.ts');
      return find(new ImageFinder(archives, announce));
    });
  const completed =
    'resolved' in system
      ? await withImagesOfStack(system as StackSystem, spec, lookUp)
      : await withImagesOfPlans(system, spec, lookUp);
  return completed === system
    ? registry
    : { ...registry, targets: new Map([...registry.targets, [spec.target, withKind(completed)]]) };
}

async function withImagesOfStack(system: StackSystem, spec: TestSpec, lookUp: Lookup): Promise<ServerDefinition> {
  const { withStackImages } = await import('../../runtime/compose/unpacked-stack.ts');
  const images = await lookUp([system.stack?.compose, system.stack?.profile], (finder) =>
    finder.imagesOfStack(system.resolved),
  );
  return withStandIns(withStackImages(system, images, isDriven(spec)));
}

async function withImagesOfPlans(system: ServerDefinition, spec: TestSpec, lookUp: Lookup): Promise<ServerDefinition> {
  const plans = [spec, ...upgradedSpecsOf(spec)].flatMap((version) =>
    [...plansOf(system, version)].map(([id, plan]) =>
      databaseOfNode(system, id) ? plan : withNamedImage(plan, version),
    ),
  );
  const wanted = new Map(
    plans.flatMap((plan) => (simulatedImageOf(plan) ? [[imageKeyOf(plan.image as WholeImage), plan]] : [])),
  );
  const images: Record<string, UnpackedImage> = {};
  for (const [key, plan] of wanted) {
    const image = await lookUp(key, (finder) => imageOrInstalled(finder, plan, plans[0]!));
    if (image !== undefined) images[key] = image;
  }
  return wanted.size === 0 ? system : { ...system, images };
}

/** Beside an application that runs from the project, a role prefers its installed program to its image. */
async function imageOrInstalled(
  finder: ImageFinder,
  plan: NodePlan,
  firstPlan: NodePlan,
): Promise<UnpackedImage | undefined> {
  const [name] = [...(plan.entrypoint ?? []), ...(plan.command ?? [])];
  const isOptional = simulatedImageOf(firstPlan) === undefined && plan.simulator !== 'image';
  const program = isOptional && name !== undefined ? findProgram(name) : undefined;
  if (program === undefined) return finder.imageOf(plan.image as WholeImage);
  finder.announce(`using ${program}; to run its image instead, add simulator: 'image' to the plan\n`);
  return undefined;
}

/** Returns the digest of each image that `withImages` has given a target, by its name. */
export function imageDigestsIn(system: object | undefined): Readonly<Record<string, string>> {
  const { images = {}, resolved } = (system ?? {}) as Partial<StackSystem>;
  const ofStack = [...(resolved?.plans?.values() ?? [])].flatMap(({ container }) => container?.image ?? []);
  return Object.fromEntries([...Object.values(images), ...ofStack].map(({ name, digest }) => [name, digest]));
}
