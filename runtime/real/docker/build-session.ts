/**
 * A BuildKit session, through which a build requests credentials for the registries that its Dockerfile pulls from.
 * dockerode's session is unsuitable because it gives the same credentials to every registry.
 */
import { randomUUID } from 'node:crypto';
import type { Duplex } from 'node:stream';
import type { ServerUnaryCall, ServiceDefinition, sendUnaryData } from '@grpc/grpc-js';
import type Docker from 'dockerode';
import { registryCredentials } from './logins.ts';

/** The required parts of BuildKit's auth.proto and gRPC's health.proto. BuildKit closes an unhealthy session. */
const proto = {
  nested: {
    'moby.filesync.v1': {
      nested: {
        Auth: { methods: { Credentials: { requestType: 'CredentialsRequest', responseType: 'CredentialsResponse' } } },
        CredentialsRequest: { fields: { Host: { type: 'string', id: 1 } } },
        CredentialsResponse: { fields: { Username: { type: 'string', id: 1 }, Secret: { type: 'string', id: 2 } } },
      },
    },
    'grpc.health.v1': {
      nested: {
        Health: { methods: { Check: { requestType: 'HealthCheckRequest', responseType: 'HealthCheckResponse' } } },
        HealthCheckRequest: { fields: { service: { type: 'string', id: 1 } } },
        HealthCheckResponse: { fields: { status: { type: 'int32', id: 1 } } },
      },
    },
  },
};

interface Credentials {
  readonly Username?: string;
  readonly Secret?: string;
}

const isServing = { status: 1 };

/** Returns the credentials for a registry. An identity token is sent without a user name. */
async function credentialsFor(registry: string): Promise<Credentials> {
  const login = await registryCredentials(registry);
  if (login === undefined) return {};
  return 'identitytoken' in login
    ? { Secret: login.identitytoken }
    : { Username: login.username, Secret: login.password };
}

export interface BuildSession {
  /** The id that a build uses to refer to this session. */
  readonly id: string;
  close(): void;
}

/** Opens a session. Rejects if Docker does not support BuildKit. */
export async function openBuildSession(docker: Docker): Promise<BuildSession> {
  const [{ Server, ServerCredentials }, { fromJSON }] = await Promise.all([
    import('@grpc/grpc-js'),
    import('@grpc/proto-loader'),
  ]);
  const id = randomUUID();
  const socket = await new Promise<Duplex>((resolve, reject) => {
    const request = {
      method: 'POST',
      path: '/session',
      hijack: true,
      headers: { Upgrade: 'h2c', 'X-Docker-Expose-Session-Uuid': id, 'X-Docker-Expose-Session-Name': 'ftest' },
      statusCodes: {},
    };
    docker.modem.dial(request, (error: unknown, opened: unknown) =>
      error ? reject(error) : resolve(opened as Duplex),
    );
  });
  const server = new Server();
  const services = fromJSON(proto as Parameters<typeof fromJSON>[0]) as Record<string, ServiceDefinition>;
  server.addService(services['grpc.health.v1.Health'] as ServiceDefinition, {
    Check: (_: unknown, answer: sendUnaryData<typeof isServing>) => answer(null, isServing),
  });
  server.addService(services['moby.filesync.v1.Auth'] as ServiceDefinition, {
    Credentials(
      { request }: ServerUnaryCall<{ readonly Host: string }, Credentials>,
      answer: sendUnaryData<Credentials>,
    ) {
      credentialsFor(request.Host).then((credentials) => answer(null, credentials), answer);
    },
  });
  server.createConnectionInjector(ServerCredentials.createInsecure()).injectConnection(socket);
  return {
    id,
    close() {
      server.forceShutdown();
      socket.end();
    },
  };
}
