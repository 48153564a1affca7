/** Detects a kernel's packet filtering and shaping features by trying them in an unused network namespace. */
import type { FaultName } from '../../../harness/spec/fault.ts';
import { nftRuleset, noRules, type Rules, rateScript } from '../../pods/rules.ts';

/** Each field is undefined if the kernel has the feature, and otherwise holds the error message. */
export interface Kernel {
  /** nftables, which drops the packets of selected peers. */
  readonly nftables: string | undefined;
  /** The numgen expression of nftables, which drops a fraction of packets. */
  readonly numgen: string | undefined;
  /** Token bucket filters, which limit the rate to each peer. */
  readonly tbf: string | undefined;
  /** The redirect statement of nftables, which diverts a node's connections to a proxy. */
  readonly redirect: string | undefined;
  /** Packet delays. Without netem, the nodes' hosts and the proxies add delays. */
  readonly netem: string | undefined;
}

const peer = '192.0.2.1';
const lossy: Rules = { ...noRules, loss: new Map([[peer, 1]]) };
const slow: Rules = { ...noRules, rate: new Map([[peer, 1_000_000]]) };

const nft = (rules: Rules): string => `nft -f - <<'rules'\n${nftRuleset(rules, [peer])}rules`;

const redirection = `table ip ftest-redirect {
chain redirections {
type nat hook output priority -100; policy accept;
meta skgid != 1 ip daddr ${peer} tcp dport 1 redirect to :2
}
}`;

const scripts: Readonly<Record<keyof Kernel, string>> = {
  nftables: nft({ ...noRules, blocked: new Set([peer]) }),
  numgen: nft(lossy),
  tbf: rateScript(slow, 'lo'),
  redirect: `nft -f - <<'rules'\n${redirection}\nrules`,
  netem: 'tc qdisc replace dev lo root netem delay 1ms',
};

const names = Object.keys(scripts) as (keyof Kernel)[];

/** A bash script that tries each feature. It needs `nft`, `tc`, and permission to configure its network namespace. */
export const kernelScript = names
  .map((name) => `words=$({ :\n${scripts[name]}\n} 2>&1)\necho "${name} $?" $words`)
  .join('\n');

/** Parses the output of `kernelScript`. */
export function readKernel(lines: readonly string[]): Kernel {
  const errorOf = (name: keyof Kernel): string | undefined => {
    const [, code, output] = lines.map((line) => line.match(`^${name} (\\d+) ?(.*)$`)).find((match) => match) ?? [];
    return code === '0' ? undefined : output || 'no answer';
  };
  return Object.fromEntries(names.map((name) => [name, errorOf(name)])) as Record<keyof Kernel, string | undefined>;
}

/** Describes a missing feature, given its error message. Returns undefined if there is no error. */
export const missingFeature = (feature: string, output: string | undefined): string | undefined =>
  output === undefined ? undefined : `the kernel does not support ${feature} (${output})`;

/** Returns the reason why the kernel cannot inject a fault, or undefined if it can. */
export function kernelRefusal(fault: FaultName, { nftables, numgen, tbf }: Kernel): string | undefined {
  if (fault === 'partition' || fault === 'heal') return missingFeature('nftables', nftables);
  if (fault === 'loss') return missingFeature('nftables with numgen', numgen);
  if (fault === 'rate') return missingFeature('token buckets', tbf);
  return undefined;
}
