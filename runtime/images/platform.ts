/** Platforms in Docker's notation, such as `linux/arm64/v8`. */
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { displayList } from '../../history/display.ts';
import { quoted } from './image-errors.ts';
import { asText, type Fields } from './json-fields.ts';

const aliases: ReadonlyMap<string, string> = new Map([
  ['x64', 'amd64'],
  ['x86_64', 'amd64'],
  ['aarch64', 'arm64'],
]);

export const nativeArchitecture: string = aliases.get(process.arch) ?? process.arch;
const nativePlatform: string = `linux/${nativeArchitecture}`;

/** Returns the platform of a descriptor or a configuration. Like Docker, it assumes this machine for missing fields. */
export function platformOf(fields: Fields): string {
  const architecture = asText(fields.architecture, 'architecture') || nativeArchitecture;
  const variant = asText(fields.variant, 'variant');
  const platform = `${asText(fields.os, 'os') || 'linux'}/${aliases.get(architecture) ?? architecture}`;
  return variant === '' ? platform : `${platform}/${variant}`;
}

export const isNative = (platform: string): boolean => `${platform}/`.startsWith(`${nativePlatform}/`);

export function foreignPlatformError(platforms: readonly string[]): SpecError {
  const listed = displayList([...new Set(platforms)].map(quoted));
  return new SpecError(
    `it is built for ${listed}, but this machine needs ${nativePlatform}: build or save it with --platform ${nativePlatform}`,
  );
}
