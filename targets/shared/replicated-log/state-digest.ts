/**
 * Incremental digests for comparing replica states. Nodes that applied the same entries have the same digest. The hash
 * is not cryptographic, and it covers only the length and the first and last elements of a list.
 */
import type { Json } from '../../../node-contract/message.ts';

/** Mixes the low 32 bits of an integer into a digest. */
export function mixDigest(digest: number, number: number): number {
  const product = Math.imul(digest ^ number, 0x9e3779b1);
  return (product ^ (product >>> 15)) | 0;
}

export function digestOf(value: Json): number {
  if (typeof value === 'number') return mixDigest(1, value);
  if (typeof value === 'string') return textDigest(value);
  if (typeof value !== 'object' || value === null) return value === null ? 2 : value ? 3 : 4;
  if (Array.isArray(value)) {
    const { length } = value;
    if (length === 0) return 5;
    return mixDigest(mixDigest(length, digestOf(value[0] as Json)), digestOf(value[length - 1] as Json));
  }
  let digest = 6;
  for (const field in value)
    digest = mixDigest(digest, digestOf((value as { readonly [field: string]: Json })[field]!));
  return digest;
}

function textDigest(text: string): number {
  let digest = 7;
  for (let i = 0; i < text.length; i++) digest = (Math.imul(digest, 31) + text.charCodeAt(i)) | 0;
  return digest;
}
