/** Returns the reason why the supervisor cannot exist on this kind of machine, or undefined if it can. */
export const unsupportedPlatformReason = (): string | undefined =>
  process.platform === 'linux' && process.arch === 'x64'
    ? undefined
    : `the simulator runs databases and other native programs only on Linux for x86-64, not on ${process.platform} for ${process.arch}: use --runtime process or docker`;
