/** Content digests, as the OCI image specification defines them. */
import { createHash, type Hash } from 'node:crypto';
import { damaged, quoted } from './image-errors.ts';

/** Validates a digest, which is then safe to use in paths and messages. */
export function parseDigest(value: unknown): string {
  if (typeof value === 'string' && /^(sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128})$/.test(value)) return value;
  throw damaged(typeof value === 'string' ? `${quoted(value)} is not a SHA-2 digest` : 'a digest is missing');
}

export const digestOf = (content: Uint8Array | string): string =>
  `sha256:${createHash('sha256').update(content).digest('hex')}`;

/** Compares streamed content with its expected digest. */
export class DigestCheck {
  readonly #expected: string;
  readonly #algorithm: string;
  readonly #hash: Hash;

  constructor(expected: string) {
    this.#expected = expected;
    this.#algorithm = expected.slice(0, expected.indexOf(':'));
    this.#hash = createHash(this.#algorithm);
  }

  update(chunk: Uint8Array): this {
    this.#hash.update(chunk);
    return this;
  }

  verify(subject: string): void {
    const actual = `${this.#algorithm}:${this.#hash.digest('hex')}`;
    if (actual !== this.#expected) throw damaged(`${subject} has the digest ${actual} instead of ${this.#expected}`);
  }
}
