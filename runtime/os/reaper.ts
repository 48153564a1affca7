/**
 * Kills the nodes if the harness dies without doing so, even from SIGKILL. A hosted node exits when its stdin closes,
 * but a paused node or a third-party program may not. The reaper is a shell that holds the list of process groups and
 * kills them when its own stdin closes.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const script = `
groups=
while read -r line; do groups=$line; done
[ -n "$groups" ] || exit 0
kill -s KILL -- $groups
[ -z "$1" ] || rm -rf -- "$1"`;

export class Reaper {
  readonly #shell: ChildProcess;
  readonly #groups = new Set<number>();

  /** @param directory A folder to remove if the reaper has to kill the nodes. */
  constructor(directory = '') {
    // Detached, because a terminal's Ctrl-C goes to the harness's entire process group.
    this.#shell = spawn('/bin/sh', ['-c', script, 'ftest-reaper', directory], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    this.#shell.on('error', () => {});
    this.#shell.stdin?.on('error', () => {});
  }

  watch(group: number): void {
    this.#groups.add(group);
    this.#sendGroups();
  }

  forget(group: number): void {
    this.#groups.delete(group);
    this.#sendGroups();
  }

  /** Stops the reaper without killing anything. */
  dismiss(): void {
    this.#groups.clear();
    this.#sendGroups();
    this.#shell.stdin?.end();
  }

  #sendGroups(): void {
    this.#shell.stdin?.write(`${[...this.#groups].map((group) => -group).join(' ')}\n`);
  }
}

/** Gives `work` a temporary folder and a reaper for it, and removes both afterwards. */
export async function withReaper<Result>(work: (folder: string, reaper: Reaper) => Promise<Result>): Promise<Result> {
  const folder = await mkdtemp(join(tmpdir(), 'ftest-'));
  const reaper = new Reaper(folder);
  try {
    return await work(folder, reaper);
  } finally {
    await rm(folder, { recursive: true, force: true });
    reaper.dismiss();
  }
}
