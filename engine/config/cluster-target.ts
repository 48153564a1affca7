/** Turns a cluster file, or some of its keys, into a target. */
import { resolve } from 'node:path';
import { checkFieldNames, checkName } from '../../harness/diagnostics/definition-checks.ts';
import type { Defined } from '../../harness/spec/former-names.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { plansOf } from '../../harness/systems/validate-target.ts';
import { parseClientLine, portAt } from '../../targets/real/cluster-file/client-line.ts';
import { type ClusterClients, clientsOf } from '../../targets/real/cluster-file/clients.ts';
import { clusterKeys, nodeKeys } from '../../targets/real/cluster-file/keys.ts';
import { type ClusterNodes, nodesOf } from '../../targets/real/cluster-file/nodes.ts';
import { type ClusterFile, readClusterFile } from '../../targets/real/cluster-file/read-file.ts';
import { registerRequestSecrets } from '../../targets/real/cluster-file/request-secrets.ts';
import type { ClientSettings, ClusterSettings, NodeSettings } from '../../targets/real/cluster-file/settings.ts';
import { Source } from '../../targets/real/cluster-file/source.ts';
import { portInCurlLine } from '../../targets/real/cluster-file/transports/http.ts';
import { builtInTargets, fullTargetName } from '../registry.ts';
import { defineTarget } from './define-server.ts';
import { defineStack } from './define-target.ts';

/** Returns the fields for `defineTarget` that start nodes as a cluster file does. Throws a SpecError if a key is invalid. */
export function clusterNodes(settings: NodeSettings): ClusterNodes {
  checkFieldNames('the argument of clusterNodes', settings, clusterKeys);
  return nodesOf(settings, new Source());
}

/**
 * Returns the fields for `defineTarget` or `defineStack` that give it the clients, joins, and set-up check of a cluster file. Throws
 * a SpecError if a key is invalid.
 */
export function clusterClients(settings: ClientSettings): ClusterClients {
  checkFieldNames('the argument of clusterClients', settings, clusterKeys);
  return clientsOf(settings, new Source());
}

/** Returns the target that a cluster file describes. Throws a BadInput that names the invalid line. */
export function loadClusterFile(path: string): Defined<ServerDefinition> {
  const file = readClusterFile(path);
  const { source } = file;
  // An error in any key may quote a request.
  registerRequestSecrets(file.settings);
  const settings = { ...file.settings, client: clientLineOf(file) };
  const { name = 'cluster', startTime, compose } = settings;
  source.at('name', () => checkName('target', name));
  if (builtInTargets.has(fullTargetName(name)))
    source.refuse('name', `a built-in target is named ${name}, so choose another name`);
  const common = { name, summary: `The cluster in ${path}.`, ...(startTime && { startTime }) };
  const protoFiles = [settings.proto ?? []].flat().map((each) => resolve(source.folder, each));
  if (compose !== undefined)
    return {
      ...defineStack({ ...common, ...stackOf(settings, source), ...clientsOf(settings, source) }),
      inputFiles: protoFiles,
      clusterFile: path,
    };
  if (settings.services !== undefined) source.refuse('services', 'it needs compose');
  const nodes = nodesOf(settings, source);
  const target = defineTarget({
    ...common,
    ...nodes,
    ...clientsOf(settings, source),
    inputFiles: [...nodes.inputFiles!, ...protoFiles],
    clusterFile: path,
  });
  // `defineTarget` has planned only the first node.
  Array.from(plansOf(target, { nodes: target.sizes![0]!, options: {} }));
  return target;
}

function clientLineOf({ settings: { client, write = '' }, source }: ClusterFile): string {
  const port = /^(?:http|curl)?$/.test(client ?? '') ? source.at('write', () => portInCurlLine(write)) : undefined;
  if (port !== undefined) return `http ${port}`;
  return client ?? source.refuse('client', 'add the kind of client and its port, as in "client: http 8080"');
}

function stackOf(
  settings: ClusterSettings,
  source: Source,
): Record<'compose' | 'service' | 'quorums', readonly string[]> {
  const replaced = nodeKeys.find((key) => settings[key] !== undefined);
  if (replaced !== undefined) source.refuse(replaced, 'the Compose file starts the nodes, so change it instead');
  const services = [settings.services ?? []].flat().flatMap((line) => line.split(/[\s,]+/));
  if (services.length === 0)
    source.refuse('compose', 'add the services that clients call, as in "services: [kv1, kv2, kv3]"');
  const portOf = (index: number): number =>
    source.at('client', () => portAt(parseClientLine(settings.client).ports, index));
  return {
    compose: [settings.compose ?? []].flat().map((each) => resolve(source.folder, each)),
    service: services.map((service, index) => (service.includes(':') ? service : `${service}:${portOf(index)}`)),
    quorums: services.map((service) => service.split(':')[0]!),
  };
}
