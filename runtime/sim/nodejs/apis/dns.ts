/** Resolves the names of the cluster's nodes. Any other name is outside the simulation, unless it cannot exist. */

import dns from 'node:dns';
import { isIP } from 'node:net';
import { refuse, refuseHost } from '../../machine/escapes.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import { isLoopback, linksOf } from '../../machine/network/links.ts';
import { noteUnknownHost } from '../../machine/network/unknown-hosts.ts';
import { patch, type Untyped } from '../../machine/running.ts';

/** The domains that RFC 6761 reserves. */
export const reservedDomains = /\.(?:invalid|test|example)\.?$/;

const failure = (syscall: string, code: string, hostname: string): Error =>
  Object.assign(new Error(`${syscall} ${code} ${hostname}`), { code, syscall, hostname });

/** Returns the address of a name, or undefined if the name does not exist. */
function addressOf(incarnation: Incarnation, name: string): string | undefined {
  if (isIP(name) !== 0) return name;
  if (isLoopback(name.toLowerCase())) return '127.0.0.1';
  const machine = incarnation.world.stateOf(linksOf).resolve(incarnation.machine, name);
  if (machine !== undefined || reservedDomains.test(name)) return machine?.address;
  if (!incarnation.world.allowsUnknownNames) return refuseHost(incarnation, 'looked up', name);
  noteUnknownHost(incarnation, name);
  return undefined;
}

/** Returns the values for the callback, or the error. */
type Query = (incarnation: Incarnation, ...args: Untyped[]) => readonly unknown[] | Error;

const lookup: Query = (incarnation, name, options) => {
  const address = addressOf(incarnation, name);
  if (address === undefined) return failure('getaddrinfo', 'ENOTFOUND', name);
  return options?.all ? [[{ address, family: isIP(address) }]] : [address, isIP(address)];
};

/** Nodes have only A records. */
const resolve =
  (type: string): Query =>
  (incarnation, name, options) => {
    const recordType = type === '' ? (options ?? 'A') : type;
    // Service discovery asks for names such as `_grpc_config.n1`.
    const address = addressOf(incarnation, recordType === 'A' ? name : name.replace(/^(?:_[^.]*\.)+/, ''));
    if (address === undefined || recordType !== 'A')
      return failure(`query${recordType}`, address ? 'ENODATA' : 'ENOTFOUND', name);
    return [[options?.ttl ? { address, ttl: 600 } : address]];
  };

const reverse: Query = ({ world, machine }, address) => {
  const found = world.stateOf(linksOf).resolve(machine, address);
  return found === undefined ? failure('getHostByAddr', 'ENOTFOUND', address) : [[found.id]];
};

function queryOf(name: string): Query | undefined {
  if (name === 'lookup') return lookup;
  if (name === 'reverse') return reverse;
  if (name === 'lookupService') return (incarnation) => refuse(incarnation, 'called dns.lookupService');
  return name.startsWith('resolve')
    ? resolve(name.slice('resolve'.length).replace('4', 'A').replace('6', 'Aaaa'))
    : undefined;
}

export function installDns(): void {
  for (const owner of [dns, dns.Resolver.prototype, dns.promises, dns.promises.Resolver.prototype]) {
    const usesPromises = owner === dns.promises || owner === dns.promises.Resolver.prototype;
    for (const name of Object.getOwnPropertyNames(owner)) {
      const query = queryOf(name);
      if (query === undefined) continue;
      patch(owner, name, (incarnation, ...args) => {
        const callback = usesPromises ? undefined : args.pop();
        const answer = query(incarnation, ...args);
        // Node answers the lookup of an address without asking the system.
        const defer = (work: () => void): void =>
          name === 'lookup' && isIP(args[0]) ? process.nextTick(work) : incarnation.complete(work);
        if (!usesPromises) return defer(() => (answer instanceof Error ? callback(answer) : callback(null, ...answer)));
        return new Promise((fulfil, reject) =>
          defer(() => {
            if (answer instanceof Error) reject(answer);
            else fulfil(answer.length === 1 ? answer[0] : { address: answer[0], family: answer[1] });
          }),
        );
      });
    }
  }
}
