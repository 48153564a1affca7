import type { ContainerSystem } from '../../harness/systems/container-system.ts';
import type { ServiceName } from '../../node-contract/service.ts';

type Definition = Omit<ContainerSystem, 'services' | 'bugs' | 'invariants' | 'promises'> &
  Required<Pick<ContainerSystem, 'promisesWith'>>;

/**
 * Completes the definition of a built-in server. It offers the services that it has clients for, supports TLS, and has
 * the guarantees of its default options.
 */
export const defineServer = (definition: Definition): ContainerSystem => ({
  services: Object.keys(definition.clients) as ServiceName[],
  bugs: [],
  invariants: [],
  promises: definition.promisesWith({}, 'register'),
  tls: true,
  ...definition,
});
