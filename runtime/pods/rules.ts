/**
 * Generates the `nft` and `tc` commands for one pod's network faults.
 *
 * Fault model: incoming packets from selected peers are dropped, either always (a partition) or with a probability
 * (loss). A token bucket limits the rate of outgoing packets to a peer. All other packets pass, including those of
 * clients. A ruleset replaces the previous one atomically.
 */

/** The faults between a pod and its peers, which are identified by IPv4 address. */
export interface Rules {
  /** The peers whose packets are all dropped. */
  readonly blocked: ReadonlySet<string>;
  /** The percentage of each peer's packets to drop. */
  readonly loss: ReadonlyMap<string, number>;
  /** The rate limit to each peer, in bits per second. */
  readonly rate: ReadonlyMap<string, number>;
}

export const noRules: Rules = { blocked: new Set(), loss: new Map(), rate: new Map() };

/** The port for probes. Nothing listens on it: the kernel counts the probes that pass the rules and drops them. */
const probePort = 9;

const table = 'table ip ftest';
const lossModulus = 1_000_000;

/** Returns the input for `nft -f -`, which applies it as one transaction. It also resets the probe counters. */
export function nftRuleset({ blocked, loss, rate }: Rules, peers: readonly string[]): string {
  const lines = [table, `delete ${table}`, `${table} {`];
  for (const peer of peers) lines.push(`counter ${counterOf(peer)} {`, '}');
  lines.push('chain faults {', 'type filter hook input priority -10; policy accept;');
  if (blocked.size > 0) lines.push(`ip saddr { ${[...blocked].join(', ')} } drop`);
  for (const [peer, percent] of loss) {
    // Omit the comparison at 100%, because the kernel rejects a bound that equals the modulus.
    const condition =
      percent === 100 ? '' : ` numgen random mod ${lossModulus} < ${Math.round((percent / 100) * lossModulus)}`;
    // Exempt loopback, because the packets that a proxy forwards were already subject to loss on arrival.
    lines.push(`iifname != lo ip saddr ${peer}${condition} drop`);
  }
  lines.push('}', 'chain probes {', 'type filter hook input priority 0; policy accept;');
  for (const peer of peers) lines.push(`ip saddr ${peer} udp dport ${probePort} counter name ${counterOf(peer)} drop`);
  lines.push('}', 'chain classes {', 'type filter hook output priority 0; policy accept;');
  for (const [index, peer] of [...rate.keys()].entries()) {
    lines.push(`ip daddr ${peer} meta priority set ${classOf(index)}`);
  }
  lines.push('}', '}');
  return `${lines.join('\n')}\n`;
}

/**
 * Returns the input for `nft -f -` that stops a pod from contacting anything but its peers. Clients can still connect
 * to it, because only the first packet of an outgoing TCP connection is rejected.
 */
export function fenceRuleset(peers: readonly string[]): string {
  const inside = [...peers, '127.0.0.0/8', '224.0.0.0/4', '255.255.255.255'].join(', ');
  return `table ip ftest_fence {
chain outbound {
type filter hook output priority 10; policy accept;
ip daddr { ${inside} } accept
tcp flags & (syn | ack) == syn counter reject with tcp reset
meta l4proto != tcp counter drop
}
}
`;
}

/** A script that lists the fence's rules for `hasFenceBlocked`. */
export const fenceScript = 'nft list table ip ftest_fence';

export const hasFenceBlocked = (listing: string): boolean => /counter packets [1-9]/.test(listing);

/** Returns a script that limits a device's outgoing rates. The script fails if the kernel lacks support. */
export function rateScript({ rate }: Rules, device = 'eth0'): string {
  const commands = [`(tc qdisc del dev ${device} root 2> /dev/null; true)`];
  if (rate.size > 0) commands.push(`tc qdisc add dev ${device} root handle 1: htb`);
  for (const [index, bitsPerSecond] of [...rate.values()].entries()) {
    const id = classOf(index);
    commands.push(`tc class add dev ${device} parent 1: classid ${id} htb rate 10gbit quantum 60000`);
    commands.push(`tc qdisc add dev ${device} parent ${id} tbf rate ${bitsPerSecond}bit burst 16kb latency 1s`);
  }
  return commands.join(' && ');
}

/** The first class is 1:10; classes and handles are hexadecimal. */
const classOf = (index: number): string => `1:${(index + 16).toString(16)}`;

/** Returns a script that sends the given number of probes to each peer. */
export const probeScript = (probes: ReadonlyMap<string, number>): string =>
  [...probes]
    .map(([peer, count]) => `for ((i = 0; i < ${count}; i++)); do echo > /dev/udp/${peer}/${probePort}; done`)
    .join('\n');

/** A script that prints the counters for `receivedProbes` and resets them. */
export const countersScript = 'nft reset counters table ip ftest';

/** Parses the number of each peer's probes that passed the rules. */
export function receivedProbes(listing: string): ReadonlyMap<string, number> {
  const counters = listing.matchAll(/counter from_(\S+) \{\s*packets (\d+)/g);
  return new Map([...counters].map(([, peer, packets]) => [(peer as string).replaceAll('_', '.'), Number(packets)]));
}

const counterOf = (peer: string): string => `from_${peer.replaceAll('.', '_')}`;
