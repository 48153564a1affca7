/** Finds the programs and worker scripts that `npm run build` writes, even if this module runs from its source. */
export const builtFile = (path: string): URL =>
  new URL(`${import.meta.url.endsWith('.ts') ? '../dist' : '..'}/${path}`, import.meta.url);
