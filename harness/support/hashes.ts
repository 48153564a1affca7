/** Hashes of text or bytes, in hexadecimal digits. */
import { createHash } from 'node:crypto';

export const sha1Of = (content: string | Uint8Array): string => createHash('sha1').update(content).digest('hex');

export const sha256Of = (content: string | Uint8Array): string => createHash('sha256').update(content).digest('hex');
