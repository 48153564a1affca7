/** The networks that a Compose file declares for a pod. They decide its addresses and names, but do not isolate it. */

export interface Subnet {
  /** Any IPv4 address in the subnet. */
  readonly address: string;
  readonly prefixLength: number;
}

export interface Attachment {
  readonly network: string;
  /** The pod's host names on this network. */
  readonly names: readonly string[];
  /** Has the pod's own address. Absent if the network declares no subnet, so that the runtime chooses. */
  readonly subnet?: Subnet | undefined;
}

export const numberOfAddress = (address: string): number =>
  address.split('.').reduce((sum, octet) => 256 * sum + Number(octet), 0);

export const addressOfNumber = (number: number): string =>
  [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join('.');

/** Parses text such as `172.28.0.0/24`. */
export function parseSubnet(text: string): Subnet {
  const [address = '', prefixLength = 32] = text.split('/');
  return { address, prefixLength: Number(prefixLength) };
}

const sizeOf = ({ prefixLength }: Subnet): number => 2 ** (32 - prefixLength);

export const maskOf = (subnet: Subnet): string => addressOfNumber(2 ** 32 - sizeOf(subnet));

/** Returns the numbers of the network's own address and of its broadcast address. */
export function boundsOf(subnet: Subnet): readonly [first: number, last: number] {
  const number = numberOfAddress(subnet.address);
  const first = number - (number % sizeOf(subnet));
  return [first, first + sizeOf(subnet) - 1];
}

export function isInSubnet(address: string, subnet: Subnet): boolean {
  const [first, last] = boundsOf(subnet);
  return numberOfAddress(address) >= first && numberOfAddress(address) <= last;
}

export const declaredAddressesOf = (attachments: Iterable<readonly Attachment[]>): readonly string[] =>
  [...attachments].flat().flatMap(({ subnet }) => subnet?.address ?? []);
