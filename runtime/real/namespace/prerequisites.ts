/** Checks the prerequisites for the namespace runtime. */
import { spawnSync } from 'node:child_process';
import { findProgram } from '../../installed.ts';
import { inUserNamespace, isRoot } from '../../os/root.ts';

/** The required programs, each with its Debian package. */
export const neededPrograms: Readonly<Record<string, string>> = {
  bash: 'bash',
  mount: 'mount',
  unshare: 'util-linux',
  nsenter: 'util-linux',
  setpriv: 'util-linux',
  pivot_root: 'util-linux',
  ip: 'iproute2',
  tc: 'iproute2',
  nft: 'nftables',
  tail: 'coreutils',
  hostname: 'hostname',
};

/** Returns the missing prerequisites, phrased to follow "it needs", or undefined if none are found. */
export function missingNamespacePrerequisite(): string | undefined {
  if (process.platform !== 'linux') return 'Linux';
  const missing = Object.entries(neededPrograms).filter(([name]) => findProgram(name) === undefined);
  if (missing.length === 0) return isRoot() ? undefined : missingUserNamespaces();
  const packages = new Set(missing.map(([, debianPackage]) => debianPackage));
  return `${missing.map(([name]) => name).join(', ')}: apt-get install ${[...packages].join(' ')}`;
}

/** Checks for unprivileged namespaces, which some kernels and most containers forbid. */
function missingUserNamespaces(): string | undefined {
  const [program, ...args] = [...inUserNamespace, 'unshare', '--net', '--pid', '--fork', '--mount-proc', 'true'];
  const { status, stderr } = spawnSync(program as string, args, { encoding: 'utf8' });
  return status === 0
    ? undefined
    : `root (use sudo), because unprivileged users cannot create namespaces here (${stderr.trim()})`;
}

/** The alternatives to suggest if namespaces are unavailable. */
export const namespaceAlternatives =
  'alternatively, --runtime process can kill, pause, and partition nodes, and --runtime docker runs them in containers';
