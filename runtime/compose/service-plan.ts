/** Translates a container of a stack into the plan that the simulator starts. */
import { containerPlanOf } from '../../harness/systems/container-settings.ts';
import type { NodePlan } from '../../harness/systems/server-definition.ts';
import type { UnpackedImage } from '../../harness/systems/unpacked-image.ts';
import { extraHostsOf, unescaped } from './project.ts';
import { mountsOf } from './service-mounts.ts';
import type { Stack } from './stack.ts';

/** The image of each service, by its name. */
export type StackImages = Readonly<Record<string, UnpackedImage>>;

/** Returns the plan of each container, by its id. */
export function plansOfStack(stack: Stack, images: StackImages): ReadonlyMap<string, NodePlan> {
  const mounts = mountsOf(stack, images);
  return new Map(
    stack.containers.map(({ id, name, service }) => {
      const { entrypoint, command, user, working_dir, hostname, environment = {} } = service;
      const image = images[name]!;
      const variables = Object.entries(environment).flatMap(([key, value]) =>
        value === null ? [] : [[key, unescaped(value)]],
      );
      const plan: NodePlan = {
        image: { image: image.name },
        // The service's own policy is applied when it exits.
        restart: 'always',
        // An empty entry point removes the image's, but keeps its command.
        ...(entrypoint?.length === 0 && { command: image.config.command }),
        ...(entrypoint && { entrypoint: entrypoint.join('') === '' ? [] : entrypoint.map(unescaped) }),
        ...(command && { command: command.map(unescaped) }),
        ...(user && { user: unescaped(user) }),
        ...(working_dir && { workingFolder: unescaped(working_dir) }),
        environment: Object.fromEntries(variables),
      };
      const container = containerPlanOf(plan, {
        image,
        mounts: mounts.get(id)!,
        buildContext: service.build?.context,
        hostName: hostname,
        domainName: service.domainname,
        extraHosts: extraHostsOf(service).filter(([, address]) => address !== 'host-gateway'),
        groups: service.group_add?.map(String) ?? [],
        addedCapabilities: service.cap_add ?? [],
        droppedCapabilities: service.cap_drop ?? [],
        gainsNoPrivileges:
          service.security_opt?.some((option) => /^no-new-privileges(?:[:=]true)?$/.test(option)) ?? false,
        isReadOnly: service.read_only === true,
        keepsInputOpen: service.stdin_open === true || service.tty === true,
      });
      return [id, container];
    }),
  );
}
