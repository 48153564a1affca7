/** The platforms on which the supervisor of native programs exists. */

/** The supervisor's processors, by their values of `process.arch`. */
const processorNames = new Map([
  ['x64', 'x86-64'],
  ['arm64', 'arm64'],
]);

export const processorNameOf = (arch: string): string => processorNames.get(arch) ?? arch;

export const isSupervisorPlatform = (): boolean => process.platform === 'linux' && processorNames.has(process.arch);
