/** A new machine must compile Go's standard library too, which is quicker without optimization and C. Builds with equal flags share their cache. */
export const quickGoEnvironment: NodeJS.ProcessEnv = {
  ...process.env,
  GOFLAGS: "'-gcflags=all=-N -l -dwarf=false'",
  CGO_ENABLED: '0',
  GOGC: '400',
};
