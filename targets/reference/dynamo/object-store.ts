/**
 * A node's storage: the keys that it owns, with one Merkle tree per key range, and the hinted keys that it holds for
 * other nodes (DeCandia et al. 2007, §4.6 and §4.7).
 */

import type { Scalar } from '../../shared/machines/requests.ts';
import { getOrInsert } from '../../shared/maps.ts';
import { digestOf, mixDigest } from '../../shared/replicated-log/state-digest.ts';
import { leafOf, MerkleTree } from './merkle-tree.ts';
import type { ObjectRecord } from './messages.ts';
import { positionOf, type Ring } from './ring.ts';
import { noVersions, type Version } from './versions.ts';

export interface StoredObject extends Readonly<ObjectRecord> {
  readonly key: Scalar;
  /** The key's name on disk. It is JSON, so that 1 and "1" are distinct. */
  readonly name: string;
  readonly range: number;
  readonly position: number;
  /** Whether this node is one of the key's replicas. Otherwise the key is hinted. */
  readonly isOwn: boolean;
  /** The digest of the versions. */
  readonly digest: number;
}

/** Hashes a set of versions. The empty set hashes to 0. */
export function digestOfVersions(versions: readonly Version[]): number {
  let digest = 0;
  for (const { dot, value, timeMs } of versions) {
    digest = mixDigest(mixDigest(mixDigest(mixDigest(digest, digestOf(dot[0])), dot[1]), digestOf(value)), timeMs);
  }
  return digest;
}

interface StoreOptions {
  readonly ring: Ring;
  /** Whether this node is a replica of the key range. */
  isOwn(range: number): boolean;
  /** Whether the trees hash all versions of a key, which correctness requires. */
  readonly hashesSiblings: boolean;
}

export class ObjectStore {
  readonly objects = new Map<Scalar, StoredObject>();
  readonly #trees = new Map<number, MerkleTree>();
  readonly #options: StoreOptions;

  constructor(options: StoreOptions) {
    this.#options = options;
  }

  rangeOf(key: Scalar): number {
    return this.objects.get(key)?.range ?? this.#options.ring.rangeAt(positionOf(JSON.stringify(key)));
  }

  versionsOf(key: Scalar): readonly Version[] {
    return this.objects.get(key)?.versions ?? noVersions;
  }

  hashAt(range: number, at: number): number {
    return this.#trees.get(range)?.hashAt(at) ?? 0;
  }

  inLeaf(range: number, at: number): readonly StoredObject[] {
    return [...this.objects.values()].filter((object) => object.range === range && leafOf(object.position) === at);
  }

  set(key: Scalar, record: ObjectRecord): StoredObject {
    const known = this.objects.get(key);
    const name = known?.name ?? JSON.stringify(key);
    const position = known?.position ?? positionOf(name);
    const range = known?.range ?? this.#options.ring.rangeAt(position);
    const digest = record.versions === known?.versions ? known.digest : digestOfVersions(record.versions);
    const isOwn = known?.isOwn ?? this.#options.isOwn(range);
    const object: StoredObject = { key, name, position, range, isOwn, digest, ...record };
    this.objects.set(key, object);
    if (digest !== known?.digest && isOwn) {
      this.#treeOf(range).replace(position, known === undefined ? 0 : this.#hashOf(known), this.#hashOf(object));
    }
    return object;
  }

  /** Mixes in the position, so that equal versions of different keys hash differently. */
  #hashOf({ position, versions, digest }: StoredObject): number {
    return mixDigest(position, this.#options.hashesSiblings ? digest : digestOfVersions(versions.slice(0, 1)));
  }

  #treeOf(range: number): MerkleTree {
    return getOrInsert(this.#trees, range, () => new MerkleTree());
  }
}
