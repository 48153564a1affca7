/** gRPC calls, written as a method and a request in JSON. */
import type { ClientHttp2Session } from 'node:http2';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { packageLoader } from '../../../../harness/systems/peer-packages.ts';
import type { Endpoint } from '../../../../harness/systems/server-definition.ts';
import { openSocket } from '../../framed/socket.ts';
import { fill, forJson, type Scope } from '../placeholders.ts';
import { callGrpc, grpcCodes } from './grpc-call.ts';
import type { GrpcMethod, GrpcSchema } from './grpc-schema.ts';
import { mainAddressOf, notSent, OnDemand, type Transport } from './transport.ts';

function parseLine(line: string, scope: Scope): { readonly name: string; readonly request: unknown } {
  const [, name, json = ''] = /^([\w./]+)\s*(.*)$/s.exec(line.trim()) ?? [];
  const filled = fill(json || '{}', scope, forJson);
  const request: unknown = orUndefined(() => JSON.parse(filled));
  if (name !== undefined && request !== undefined) return { name, request };
  throw SpecError.invalidValue('expected a method and JSON, as in Put {"key": "{key}", "value": "{value}"}');
}

async function connect(endpoint: Endpoint): Promise<ClientHttp2Session> {
  const socket = await openSocket(mainAddressOf(endpoint));
  const http2 = process.getBuiltinModule('node:http2');
  // Pending calls are rejected with the same error.
  return http2.connect(`http://${endpoint.address}`, { createConnection: () => socket }).on('error', () => {});
}

/** Each run needs its own transport, so that its requests for reflection do not depend on earlier runs. */
export function grpcTransport(protoPaths: readonly string[]): Transport {
  const methods = new Map<string, GrpcMethod>();
  let schema: GrpcSchema | undefined;

  async function methodOf(name: string, session: ClientHttp2Session): Promise<GrpcMethod> {
    const load = async () => (await import('./grpc-schema.ts')).GrpcSchema;
    schema ??= await (protoPaths.length > 0
      ? packageLoader.load(async () => (await load()).fromFiles(protoPaths))
      : (await packageLoader.load(load)).byReflection(session));
    if (!methods.has(name)) methods.set(name, schema.method(name));
    return methods.get(name)!;
  }

  return {
    check: (line, scope) => void parseLine(line, scope),
    open(endpoint) {
      const session = new OnDemand(
        () => connect(endpoint),
        (opened) => opened.destroy(),
      );
      return {
        async send(line, scope, signal) {
          const { name, request } = parseLine(line, scope);
          const opened = await session.get(signal);
          if (opened.closed || opened.destroyed) notSent(new Error('the connection is closed'));
          const { path, encode, decode } = await methodOf(name, opened);
          const { code, details, message } = await callGrpc(opened, path, encode(request));
          if (code === grpcCodes.ok) return { status: '', kind: 'success', text: decode(message) };
          return {
            status: `gRPC status ${code}`,
            kind: code === grpcCodes.notFound ? 'not-found' : 'error',
            text: details,
          };
        },
        close: session.close,
      };
    },
  };
}
