import { createHash } from 'node:crypto';

/**
 * Hashes the response to each statement on one connection, so that two runs can be compared without keeping their results.
 * Statements that are in flight together get no digest, because their responses cannot be distinguished without decoding.
 */
export class ResponseDigest {
  readonly #onDigest: (number: number, digest: string) => void;
  #pending: { readonly number: number; readonly hash: ReturnType<typeof createHash> } | undefined;

  constructor(onDigest: (number: number, digest: string) => void) {
    this.#onDigest = onDigest;
  }

  /** @param isAlone Whether the server has answered all earlier statements. */
  expect(number: number, isAlone: boolean): void {
    this.#pending = isAlone ? { number, hash: createHash('sha1') } : undefined;
  }

  /** @param isLast Whether the server has now answered all statements. */
  fromServer(bytes: Buffer, isLast: boolean): void {
    if (this.#pending === undefined) return;
    const { number, hash } = this.#pending;
    hash.update(bytes);
    if (!isLast) return;
    this.#pending = undefined;
    this.#onDigest(number, hash.digest('base64'));
  }
}
