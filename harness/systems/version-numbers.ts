/** Version numbers of third-party servers and packages. */

/** Returns the first word that is a version number, such as `3.4.23`, `v2.9.10`, `v=7.0.15`, or `"17.0.15"`. */
export const versionIn = (text: string): string | undefined => /(?:^|\s)"?(?:v=?)?(\d+(?:\.\d+)*)/.exec(text)?.[1];

/** Compares dotted numbers. Missing parts count as 0, and suffixes such as `-beta` are ignored. */
export function isOlder(version: string, other: string): boolean {
  const [versionParts, otherParts] = [version, other].map((text) => (versionIn(text) ?? '').split('.').map(Number));
  const differences = (otherParts ?? []).map((part, i) => (versionParts?.[i] ?? 0) - part);
  return (differences.find((difference) => difference !== 0) ?? 0) < 0;
}
