/** The releases of Node.js on which the simulator runs programs. This file must not load the simulator. */

/** CI runs the conformance suite on these, because a change in Node's private parts can break the simulator silently. */
const testedMajors = [20, 22, 24, 26];

export const supportedReleasesAdvice = `use the latest release of Node ${testedMajors.join(', ')}, or a real runtime such as --runtime process`;

export type NodeSupport =
  | { readonly status: 'supported' }
  /** An untested release is newer than all tested ones. It runs with this warning if the start-up checks pass. */
  | { readonly status: 'untested' | 'unsupported'; readonly message: string };

export function nodeSupportOf(version: string = process.versions.node): NodeSupport {
  const major = Number.parseInt(version, 10);
  if (testedMajors.includes(major)) return { status: 'supported' };
  if (major > Math.max(...testedMajors)) {
    const message = `The simulator has not been tested on Node ${version}, so programs may behave differently in it: ${supportedReleasesAdvice}.`;
    return { status: 'untested', message };
  }
  const message = `the simulator cannot run programs on Node ${version}: ${supportedReleasesAdvice}`;
  return { status: 'unsupported', message };
}
