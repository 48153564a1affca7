/** Validates the definition of an existing cluster, so that errors are reported before the cluster is touched. */

import { SpecError } from '../diagnostics/bad-input.ts';
import { asJson, checkName, errorsOf, type Fields } from '../diagnostics/definition-checks.ts';
import { unknownName } from '../diagnostics/did-you-mean.ts';
import { type Defined, targetWithBothNames } from '../spec/former-names.ts';
import {
  type ClusterFaults,
  clusterFaultNames,
  type ExternalCluster,
  type FaultControl,
  type FaultDefinition,
  type FaultDefinitions,
} from './external-cluster.ts';
import { parseAddress } from './reach.ts';
import type { Endpoint } from './server-definition.ts';
import {
  checkCommonFields,
  checkFields,
  type DefaultedField,
  defaultsFor,
  isPort,
  thirdPartyFields,
} from './validate-target.ts';

/**
 * The argument of `defineCluster`. By default, the cluster offers the services that it has clients for, declares no
 * guarantees, and is not disposable.
 */
export type ClusterDefinition<Faults extends FaultDefinitions = ClusterFaults> = Omit<
  ExternalCluster,
  DefaultedField | 'disposable' | 'nodes' | 'faults'
> &
  Partial<Pick<ExternalCluster, DefaultedField | 'disposable'>> & {
    /** The faults that the cluster supports. */
    readonly faults: Faults;
    /**
     * The client address of each node, in order from n1: either `host:port`, or a host with several ports. The main
     * port is the one in `address`, or otherwise the lowest.
     */
    readonly nodes: readonly (
      | string
      | (Pick<Endpoint, 'host' | 'ports' | 'inside'> & Partial<Pick<Endpoint, 'address'>>)
    )[];
  };

const clusterFields: Fields<ExternalCluster> = {
  ...thirdPartyFields,
  nodes: true,
  faults: true,
  disposable: true,
  removeData: true,
};

/** Fills in the defaults and validates the definition. Throws a `SpecError` if it is invalid. */
export function completeCluster(definition: ClusterDefinition<FaultDefinitions>): Defined<ExternalCluster> {
  const { name, clients, nodes, faults, removeData } = definition;
  checkName('target', name);
  const invalid = errorsOf(`the target ${name}`);
  checkFields(definition, clusterFields);
  if (!Array.isArray(nodes) || nodes.length === 0 || nodes.length > 99) {
    throw invalid("must list 1 to 99 nodes, each as 'host:port'");
  }
  if (typeof removeData !== 'function') {
    throw invalid("must have removeData, a function that deletes the data written by a run's clients");
  }
  if (typeof faults !== 'object' || faults === null) {
    throw invalid('must have faults, with inject, undo, and isActive for each fault: use {} for none');
  }
  const controls = Object.entries(faults).map(([fault, faultDefinition]): [string, FaultControl<never>] => {
    if (!clusterFaultNames.some((each) => each === fault)) {
      throw invalid(`has an ${unknownName('fault', fault, clusterFaultNames)}`);
    }
    const control = faultDefinition as FaultControl<never> & FaultDefinition<never>;
    const parts = { inject: control?.inject, undo: control?.undo, isActive: control?.isActive ?? control?.isThere };
    const [missing] = Object.entries(parts).find(([, part]) => typeof part !== 'function') ?? [];
    if (missing !== undefined) throw invalid(`must have the function ${missing} for the fault ${fault}`);
    if (control.isActive === undefined) return [fault, control];
    const { inject, undo, isActive } = parts;
    return [fault, { inject: inject.bind(control), undo: undo.bind(control), isThere: isActive.bind(control) }];
  });
  const cluster: Defined<ExternalCluster> = {
    ...defaultsFor(clients),
    disposable: false,
    ...targetWithBothNames(definition),
    faults: Object.fromEntries(controls),
    nodes: nodes.map((node, index) => endpointOf(name, node, index)),
  };
  if (typeof cluster.disposable !== 'boolean') throw invalid('must set disposable to true or false');
  checkCommonFields(cluster);
  const addresses = cluster.nodes.map(({ address }) => address);
  const duplicate = addresses.find((address, index) => addresses.indexOf(address) !== index);
  if (duplicate !== undefined) throw invalid(`lists the node ${duplicate} twice`);
  return cluster;
}

function endpointOf(name: string, node: ClusterDefinition['nodes'][number], index: number): Endpoint {
  const invalid = (): SpecError =>
    SpecError.invalidDefinition(
      `the target ${name} has an invalid node: expected an address such as '10.0.0.1:2379' or { host, ports: { 2379: 2379 } }, got ${asJson(node)}`,
    );
  const id = `n${index + 1}`;
  if (typeof node === 'string') {
    const parts = parseAddress(node);
    if (parts === undefined || !isPort(parts.port)) throw invalid();
    const { host, port } = parts;
    return { node: id, host, ports: { [port]: port }, address: node };
  }
  const ports = Object.values(node?.ports ?? {});
  if (typeof node?.host !== 'string' || node.host === '' || ports.length === 0 || !ports.every(isPort)) throw invalid();
  const { host, inside } = node;
  if (!['string', 'undefined'].includes(typeof inside)) throw invalid();
  const { address = `${host.includes(':') ? `[${host}]` : host}:${ports[0]}` } = node as Partial<Endpoint>;
  return { node: id, host, ports: node.ports, address, ...(inside === undefined ? {} : { inside }) };
}
