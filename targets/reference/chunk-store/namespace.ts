/**
 * The name node's durable state: the blocks of each file, and the lengths of closed blocks. Each change is logged as an
 * edit, and a periodic checkpoint replaces the log. HDFS calls these the edit log and the fsimage. Replica locations
 * are not persisted, because the data nodes are the authority on them (Ghemawat et al. 2003).
 */

import type { Json } from '../../../node-contract/message.ts';
import type { Durable } from '../../../node-contract/node.ts';
import type { Outbox } from '../../../node-contract/outbox.ts';
import { getOrInsert } from '../../shared/maps.ts';
import type { ChunkStoreConfig } from './config.ts';
import type { ChunkStoreBody, Edit, Key, Pipeline } from './messages.ts';

export interface Block {
  readonly block: number;
  /** Null while the block is open. */
  length: number | null;
  readonly pipeline: Pipeline;
}

const log = 'edits';
const image = 'fsimage';

type Files = readonly (readonly [key: Key, blocks: readonly (readonly [number, number | null, Pipeline])[]])[];
type Image = { readonly edits: number; readonly files: Files };

export class Namespace {
  readonly #config: ChunkStoreConfig;
  readonly #out: Outbox<ChunkStoreBody>;
  readonly #files = new Map<Key, Block[]>();
  /** Block `n` is at index `n - 1`. */
  readonly #blocks: Block[] = [];
  /** The total number of edits, and the number that the checkpoint covers. */
  #edits = 0;
  #editsInImage = 0;

  constructor(config: ChunkStoreConfig, out: Outbox<ChunkStoreBody>) {
    this.#config = config;
    this.#out = out;
  }

  restore({ values, logs }: Durable): void {
    const { edits, files } = (values.get(image) ?? { edits: 0, files: [] }) as Image;
    for (const [key, blocks] of files) {
      for (const [block, length, pipeline] of blocks) this.#insert(key, { block, length, pipeline });
    }
    this.#edits = edits;
    this.#editsInImage = edits;
    const { first, entries } = logs.get(log) ?? { first: 1, entries: [] };
    // Skip edits that the checkpoint covers. They remain in the log if a crash came before the compaction.
    for (const edit of entries.slice(Math.max(0, edits + 1 - first)) as readonly Json[] as readonly Edit[]) {
      this.#apply(edit);
    }
  }

  #insert(key: Key, block: Block): void {
    getOrInsert(this.#files, key, () => []).push(block);
    this.#blocks[block.block - 1] = block;
  }

  #apply(edit: Edit): void {
    this.#edits++;
    if (edit.does === 'add') this.#insert(edit.key, { block: edit.block, length: null, pipeline: edit.pipeline });
    else (this.block(edit.block) as Block).length = edit.length;
  }

  #edit(edit: Edit): void {
    this.#apply(edit);
    const entry = { type: 'append', log, entries: [edit] } as const;
    if (this.#config.bug === 'answers-before-log') this.#out.writeLazily(entry);
    else this.#out.write(entry);
    if (this.#edits - this.#editsInImage >= this.#config.editsPerCheckpoint) this.#checkpoint();
  }

  #checkpoint(): void {
    this.#out.cover('checkpoint');
    this.#editsInImage = this.#edits;
    const files = [...this.#files].map(([key, blocks]): Files[number] => [
      key,
      blocks.map(({ block, length, pipeline }) => [block, length, pipeline]),
    ]);
    const value: Image = { edits: this.#edits, files };
    const compaction = { type: 'compact', log, before: this.#edits + 1 } as const;
    // A crash may persist only the first of these writes, so the compaction must come last.
    if (this.#config.bug === 'compacts-first') this.#out.write(compaction);
    this.#out.write({ type: 'put', key: image, value });
    if (this.#config.bug !== 'compacts-first') this.#out.write(compaction);
  }

  blocksOf(key: Key): readonly Block[] {
    return this.#files.get(key) ?? [];
  }

  get blocks(): readonly Block[] {
    return this.#blocks;
  }

  block(number: number): Block | undefined {
    return this.#blocks[number - 1];
  }

  add(key: Key, pipelineOf: (block: number) => Pipeline): Block {
    const block = this.#blocks.length + 1;
    this.#edit({ does: 'add', key, block, pipeline: pipelineOf(block) });
    return this.block(block) as Block;
  }

  close(block: number, length: number): void {
    this.#edit({ does: 'close', block, length });
  }
}
