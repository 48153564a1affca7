/** Adds to a stack's target what only its images reveal: ports, plans, and databases. */

import { descriptorOfKind } from '../../harness/systems/databases.ts';
import type { NodePlan } from '../../harness/systems/server-definition.ts';
import { databaseOfPlan, type ServiceDatabase } from './databases.ts';
import { plansOfStack, type StackImages } from './service-plan.ts';
import { type Stack, type StackContainer, type StackSystem, withImagePorts, withResolvedStack } from './stack.ts';

type Plans = ReadonlyMap<string, NodePlan>;

const escaped = (text: string): string => text.replaceAll('$', () => '$$');

/** A service that clients call is the system under test, rather than its database. */
function databasesOf({ containers }: Stack, plans: Plans, isDisposable: boolean): ReadonlyMap<string, ServiceDatabase> {
  const candidates = containers.filter(({ id, name, isNode, isCalled }) => isNode && !isCalled && id === name);
  return new Map(
    candidates.flatMap(({ id }) => {
      const database = databaseOfPlan(plans.get(id)!, isDisposable);
      return database === undefined ? [] : [[id, database]];
    }),
  );
}

/** The service itself changes, so that Docker confirms a finding with the same settings. */
function withAccess(container: StackContainer, database: ServiceDatabase, plan: NodePlan): StackContainer {
  const { service } = container;
  const command = database.arguments.length > 0 && {
    command: [...(plan.command ?? []), ...database.arguments].map(escaped),
  };
  return {
    ...container,
    service: { ...service, ...command, environment: { ...service.environment, ...database.environment } },
  };
}

/** Whether a database needs no other service. Several of one kind may replicate each other. */
export function standsAlone({ databases = new Map() }: Stack, { id, service }: StackContainer): boolean {
  const own = databases.get(id);
  const others = [...databases.values()].filter((each) => each !== own);
  return (
    own !== undefined &&
    service.depends_on === undefined &&
    others.every((each) => descriptorOfKind(each) !== descriptorOfKind(own))
  );
}

function withCachedStart(plan: NodePlan, stack: Stack, container: StackContainer): NodePlan {
  const database = stack.databases?.get(container.id);
  if (database === undefined || !descriptorOfKind(database).isSql || !standsAlone(stack, container)) return plan;
  const { mounts, image, hostName = container.id } = plan.container!;
  const keepsDataElsewhere = mounts.some(
    ({ kind, target, sharedAs }) =>
      (kind === 'volume' ? sharedAs !== undefined : image.config.volumes.includes(target)) ||
      plan.volumes?.some((folder) => target.startsWith(`${folder}/`)),
  );
  return keepsDataElsewhere
    ? plan
    : { ...plan, container: { ...plan.container!, hostName, firstStartPort: database.port } };
}

export function withStackImages(system: StackSystem, images: StackImages, isDisposable: boolean): StackSystem {
  const exposed = new Map(Object.entries(images).map(([name, { config }]) => [name, config.ports]));
  const declared = withImagePorts(system.resolved, exposed);
  const declaredPlans = plansOfStack(declared, images);
  const databases = databasesOf(declared, declaredPlans, isDisposable);
  const containers = declared.containers.map((each) => {
    const database = databases.get(each.id);
    return database === undefined ? each : withAccess(each, database, declaredPlans.get(each.id)!);
  });
  const stack = { ...declared, containers, databases };
  const plans = plansOfStack(stack, images);
  const cached = new Map(containers.map((each) => [each.id, withCachedStart(plans.get(each.id)!, stack, each)]));
  return {
    ...withResolvedStack(system, { ...stack, plans: cached }),
    databases: Object.fromEntries([...databases].map(([id, { kind }]) => [id, { kind }])),
  };
}
