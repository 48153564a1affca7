/**
 * Collects the assertions that the Antithesis SDKs write. Every service and every execution of a test command gets its
 * own folder, because older SDKs truncate their file when they start. Processes that share a folder can
 * still erase each other's assertions. A pipe would not prevent that, because the Go SDK writes nothing if it cannot
 * truncate. Each file therefore starts with a marker, whose absence reveals a truncation.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type AssertionLog, assertionsVariable, type Origin } from '../../harness/results/assertions.ts';
import { displayList } from '../../history/display.ts';
import { LineSplitter } from '../host/wire.ts';

/** A folder for one writer, in the container of a node. */
type OutputFolder = Readonly<Record<'name' | 'node', string>>;

/** A runtime's storage for the folders. */
export interface OutputFolders {
  /** Their parent, as containers see it. */
  readonly path: string;
  /** Creates a folder and files that every user can write to. */
  create(folder: OutputFolder, files: readonly string[], content: Buffer): Promise<void>;
  read(
    folder: OutputFolder,
    readerOf: (file: string) => { onData(piece: Buffer): unknown; end(): void },
  ): Promise<void>;
}

/** Some SDKs read only the first variable, and some only the second. The third is for `ftest/assert`. */
export const outputEnvironment = (folder: string): Readonly<Record<string, string>> => ({
  ANTITHESIS_SDK_LOCAL_OUTPUT: `${folder}/local.jsonl`,
  ANTITHESIS_OUTPUT_DIR: folder,
  [assertionsVariable]: `${folder}/ftest.jsonl`,
});

/** The SDKs prefer this library of Antithesis to the file that ftest reads. */
export const voidstarPath = '/usr/lib/libvoidstar.so';

export const describeVoidstar = (id: string): string =>
  `The assertions of ${id} may be lost, because the SDKs send them to ${voidstarPath} instead of to ftest. Remove that file from the image.`;

const sdkFiles = ['local.jsonl', 'sdk.jsonl'];
const marker = '{"ftest_marker":null}';

const pollEveryMs = 1000;
/** Polling pauses this many times as long as it took, so that large files cannot slow the run down. */
const pauseFactor = 20;
const lineLengthMax = 10_000_000;

export class SdkOutput {
  readonly log: AssertionLog;
  readonly #folders: OutputFolders;
  readonly #now: () => number;
  readonly #origins = new Map<string, Origin>();
  /** The commands and services that have truncated a file. */
  readonly #truncating = new Set<string>();

  constructor(folders: OutputFolders, log: AssertionLog, now: () => number) {
    this.log = log;
    this.#folders = folders;
    this.#now = now;
  }

  /** A warning if some assertions may have been erased before they were read. */
  get remarks(): readonly string[] {
    if (this.#truncating.size === 0) return [];
    return [
      `Some assertions may be lost, because the SDK in ${displayList([...this.#truncating].sort())} erases its output file whenever a process starts. Use an SDK that appends, such as Go 0.8, Python 0.4, or Rust 0.4.`,
    ];
  }

  environmentOf(name: string): Readonly<Record<string, string>> {
    return outputEnvironment(`${this.#folders.path}/${name}`);
  }

  /** Creates a folder that every user can write to, and polls it until it is closed. */
  async open(name: string, origin: Origin): Promise<void> {
    await this.#folders.create({ name, node: origin.node }, sdkFiles, Buffer.from(`${marker}\n`));
    this.#origins.set(name, origin);
  }

  /** Reads a folder's files from their start. The log ignores what it has already seen. */
  async read(name: string): Promise<void> {
    const origin = this.#origins.get(name);
    if (origin === undefined) return;
    await this.#folders.read({ name, node: origin.node }, (file) => {
      const isOutput = sdkFiles.includes(file) || file === 'ftest.jsonl';
      let first: string | undefined;
      const lines = new LineSplitter((line) => {
        first ??= line;
        // A process that keeps writing after another has truncated the file leaves a hole.
        this.log.add(line.replace(/^\0+/, ''), origin, this.#now());
      }, lineLengthMax);
      const end = (): void => {
        lines.end();
        // An entrypoint often writes its setup message with `>`, before anything else has run.
        const isIntact = first === marker || first?.includes('"antithesis_setup"');
        if (sdkFiles.includes(file) && !isIntact) this.#truncating.add(origin.command ?? origin.node);
      };
      return { onData: (piece) => isOutput && lines.push(piece), end };
    });
  }

  async close(name: string): Promise<void> {
    await this.read(name);
    this.#origins.delete(name);
  }

  async readAll(): Promise<void> {
    for (const name of [...this.#origins.keys()]) await this.read(name);
  }

  /** Reads all open folders periodically. Rejects when `signal` aborts. */
  async poll(signal: AbortSignal): Promise<never> {
    for (;;) {
      const beganMs = performance.now();
      await this.readAll();
      await sleep(Math.max(pollEveryMs, pauseFactor * (performance.now() - beganMs)), undefined, { signal });
    }
  }
}
