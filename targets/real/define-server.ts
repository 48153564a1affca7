import { type Defined, targetWithBothNames, withBothNames } from '../../harness/spec/former-names.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import type { ServiceName } from '../../node-contract/service.ts';

type Definition = Omit<ServerDefinition, 'services' | 'bugs' | 'invariants' | 'promises' | 'guarantees'> &
  Required<Pick<ServerDefinition, 'guaranteesWith'>>;

/**
 * Completes the definition of a built-in server. It offers the services that it has clients for, supports TLS, and has
 * the guarantees of its default options.
 */
export const defineServer = (definition: Definition): Defined<ServerDefinition> =>
  targetWithBothNames({
    services: Object.keys(definition.clients) as ServiceName[],
    bugs: [],
    invariants: [],
    ...withBothNames({ guarantees: definition.guaranteesWith({}, 'register') }),
    tls: true as const,
    followsLeader: false,
    ...definition,
  });
