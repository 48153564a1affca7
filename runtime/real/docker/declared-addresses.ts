/**
 * Gives pods the addresses of a Compose file, in addition to those that Docker assigns. While it is tempting to create a network with
 * the declared subnet, that would change the host's routes, and would conflict with parallel runs and with the user's own stack.
 */
import { type Attachment, declaredAddressesOf, isInSubnet } from '../../pods/attachments.ts';
import type { Pod } from '../../pods/pod.ts';
import { listenersIn } from '../../pods/sockets.ts';

/** Returns the input for `ip -batch -`, which adds a pod's own addresses, and a route to each of the others. */
export function addressCommands(id: string, attachments: ReadonlyMap<string, readonly Attachment[]>): string {
  const own = (attachments.get(id) ?? []).flatMap(({ subnet }) => subnet ?? []);
  const commandFor = (address: string): string => {
    const source = own.find((subnet) => isInSubnet(address, subnet));
    return `route replace ${address}/32 dev eth0${source === undefined ? '' : ` src ${source.address}`}\n`;
  };
  return [
    ...own.map(({ address }) => `address add ${address}/32 dev eth0\n`),
    ...declaredAddressesOf(attachments.values()).map(commandFor),
  ].join('');
}

const table = 'table ip ftest_addresses';

/** Names and published ports lead to Docker's address, so this forwards the ports that listen only on a declared one. */
export class PortForwarding {
  readonly #pod: Pod;
  readonly #addressByPort = new Map<number, string>();

  constructor(pod: Pod) {
    this.#pod = pod;
  }

  async update(): Promise<void> {
    const { address: assigned, otherAddresses = [] } = this.#pod;
    const added = (await listenersIn(this.#pod)).filter(
      ({ address, port }) => otherAddresses.includes(address) && !this.#addressByPort.has(port),
    );
    if (added.length === 0) return;
    for (const { address, port } of added) this.#addressByPort.set(port, address);
    const rules = [...this.#addressByPort].map(([port, to]) => `ip daddr ${assigned} tcp dport ${port} dnat to ${to}`);
    const chains = ['prerouting', 'output'].flatMap((hook) => [
      `chain ${hook} {`,
      `type nat hook ${hook} priority -100; policy accept;`,
      ...rules,
      '}',
    ]);
    await this.#pod.feed('nft -f -', [table, `delete ${table}`, `${table} {`, ...chains, '}', ''].join('\n'));
  }
}
