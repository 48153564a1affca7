/**
 * Learns which test programs a command would run. Both `go test` and `cargo test` can start each through a wrapper that a variable names.
 * This one records the program and exits, so no flag of theirs has to be understood, and they may be called from a script.
 */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { frameworks } from '../model/frameworks.ts';
import { withoutVolatile } from '../model/test-command.ts';

export interface RecordedProgram {
  /** The executable's path, and that of its copy if the go command removes it. */
  readonly file: string;
  readonly copy: string | undefined;
  readonly args: readonly string[];
  readonly cwd: string;
  /** The variables that the suite's command has set. */
  readonly variables: Readonly<Record<string, string>>;
}

/** The same variables also select a wrapper for `go run`, `cargo run`, and Rust's documentation tests, which therefore really run. */
const script = `#!/bin/sh
set -e
records=$(dirname "$0")/records
case "$*" in
  *' -test.paniconexit0'*) record=$(mktemp -d "$records/XXXXXX"); cp "$1" "$record/executable" ;;
  *) case "$1" in
    */deps/*) record=$(mktemp -d "$records/XXXXXX") ;;
    */examples/*) grep -q ${frameworks.rust.marker} "$1" || exec "$@"; record=$(mktemp -d "$records/XXXXXX") ;;
    */rustdoctest*) : > "$records.documentation"; exec "$@" ;;
    *) exec "$@" ;;
  esac ;;
esac
env -0 > "$record/variables"
printf '%s\\0' "$PWD" "$@" > "$record/command"
`;

const cargoTargets = ['X86_64', 'AARCH64'].flatMap((cpu) =>
  ['GNU', 'MUSL'].map((abi) => `${cpu}_UNKNOWN_LINUX_${abi}`),
);

const wordsIn = (path: string): readonly string[] => readFileSync(path, 'utf8').split('\0').slice(0, -1);

/** A variable replaces the flags that `go env -w` has stored. */
const goFlags = (): Promise<string> =>
  promisify(execFile)('go', ['env', 'GOFLAGS'], { env: { ...process.env, GOTOOLCHAIN: 'local' } }).then(
    ({ stdout }) => stdout.trim(),
    () => '',
  );

export class Recorder {
  readonly #folder: string;
  readonly #path: string;
  readonly #command: string;
  #given: NodeJS.ProcessEnv = {};

  constructor(folder: string, command: string) {
    this.#command = command;
    this.#folder = join(folder, 'records');
    this.#path = join(folder, 'record');
    mkdirSync(this.#folder);
    writeFileSync(this.#path, script, { mode: 0o755 });
  }

  get hasRunDocumentationTests(): boolean {
    return existsSync(`${this.#folder}.documentation`);
  }

  /**
   * Returns the variables for the suite's command. It has no network, so the package managers fail at once instead of retrying.
   *
   * @param cargoFolder Takes the place of `target`, whose new files would otherwise vanish with the project's overlay.
   */
  async variables(cargoFolder: string): Promise<NodeJS.ProcessEnv> {
    this.#given = {
      ...process.env,
      GOFLAGS: `${await goFlags()} -exec=${this.#path} -vet=off`.trim(),
      GOPROXY: 'off',
      CARGO_NET_OFFLINE: 'true',
      CARGO_TARGET_DIR: cargoFolder,
      ...Object.fromEntries(cargoTargets.map((target) => [`CARGO_TARGET_${target}_RUNNER`, this.#path])),
    };
    return this.#given;
  }

  /** Sorted by folder and name, because the go command starts them in any order. */
  programs(): readonly RecordedProgram[] {
    const records = readdirSync(this.#folder).map((name) => join(this.#folder, name));
    const programs = records.filter((record) => existsSync(join(record, 'command'))).map((each) => this.#read(each));
    const keyOf = ({ cwd, file, copy, args }: RecordedProgram): string => [cwd, copy ? '' : file, ...args].join('\0');
    return programs.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  }

  #read(record: string): RecordedProgram {
    const [cwd = '', file = '', ...args] = wordsIn(join(record, 'command'));
    const pairs = wordsIn(join(record, 'variables')).map((pair) => pair.split(/=(.*)/s) as [string, string]);
    const assigned = this.#command.match(/\w+(?==)/g)?.slice() ?? [];
    const changed = pairs.filter(([name, value]) => this.#given[name] !== value || assigned.includes(name));
    const copy = join(record, 'executable');
    return {
      file,
      copy: existsSync(copy) ? copy : undefined,
      args,
      cwd,
      variables: withoutVolatile(Object.fromEntries(changed)),
    };
  }
}

/** Such a command is never run in the simulator as a whole, because it would compile there. */
export const callsTestTool = /(?:^|[\s/])(?:go|cargo)\s(?:.*\s)?(?:test|t)(?:\s|$)/;
