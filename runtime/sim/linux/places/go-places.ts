/** Finds the places in a Go executable. Each is a point at which the runtime itself could preempt a goroutine. */
import type { SourceFrame } from '../../../../harness/recording/code-places.ts';
import type { ElfFile } from '../functions/elf-file.ts';
import { NoFunctionTable } from '../functions/function-entry.ts';
import { packageOriginsOf, splitSymbol } from '../functions/go-functions.ts';
import { type GoFrame, type GoFunction, type Pclntab, pclntabOf } from '../functions/go-pclntab.ts';
import { type Instruction, instructionsOf } from './instructions.ts';
import {
  atomicOperation,
  entryAt,
  type Operation,
  type PlacedInstruction,
  placesAround,
  shownPathOf,
} from './operations.ts';

/** The addresses that ../supervisor/x86-64/goroutine-stalls.c needs. */
export interface GoRuntime {
  readonly enterSyscall: number;
  readonly exitSyscall: number;
  readonly returnAddress: number;
  readonly frameBytes: number;
}

/** The functions of the runtime into which the compiler translates statements. */
const statements: readonly (readonly [RegExp, string])[] = [
  [/^runtime\.(?:chansend1|selectnbsend)$/, 'a channel send'],
  [/^runtime\.(?:chanrecv[12]|selectnbrecv)$/, 'a channel receive'],
  [/^runtime\.selectgo$/, 'a select'],
  [/^runtime\.closechan$/, 'closing a channel'],
  [/^runtime\.newproc$/, 'starting a goroutine'],
];

const synchronizingPackages = /^(?:internal\/)?sync[./]|^context\.|^time\.(?:Sleep|AfterFunc|\(\*T(?:imer|icker)\))/;

/** The slow paths of locks, which only follow an atomic instruction. */
const slowPaths = /[lL]ockSlow$|\.runtime_/;

/** The runtime does not preempt its own code, even if that is inlined. */
const unpreemptible = /^(?:runtime[./]|internal\/runtime\/|reflect\.)/;

/** Returns a name such as `raft.(*Raft).apply.func1`. The wrapper of a deferred call gets that of its function. */
const shortNameOf = (symbol: string): string =>
  symbol
    .replace(/\[.*\]/, '')
    .replace(/^.*\/|\.(?:defer|go)wrap\d+$/g, '')
    .replaceAll('%2e', '.');

function operationNameOf(callee: string): string | undefined {
  const statement = statements.find(([pattern]) => pattern.test(callee));
  if (statement !== undefined) return statement[1];
  return synchronizingPackages.test(callee) && !slowPaths.test(callee) ? shortNameOf(callee) : undefined;
}

const sourceFrameOf = ({ name, file, line }: GoFrame): SourceFrame => ({
  function: shortNameOf(name),
  file: shownPathOf(file),
  line,
});

export class GoPlaces {
  readonly #elf: ElfFile;
  readonly #table: Pclntab;
  readonly #functions: readonly GoFunction[];
  readonly #namesByStart: ReadonlyMap<number, string>;
  readonly #originOf: ReturnType<typeof packageOriginsOf>;

  /** Throws a NoFunctionTable. */
  constructor(elf: ElfFile) {
    this.#elf = elf;
    this.#table = pclntabOf(elf);
    this.#functions = this.#table.functions();
    this.#namesByStart = new Map(this.#functions.map(({ start, name }) => [start, name]));
    this.#originOf = packageOriginsOf(elf);
  }

  /** Throws a NoFunctionTable. */
  runtime(): GoRuntime {
    const startOf = (name: string): number | undefined => this.#functions.find((each) => each.name === name)?.start;
    // The linker leaves out the first if nothing calls it. With the second, the runtime's monitor hands on the processor.
    const enterSyscall = startOf('runtime.entersyscallblock') ?? startOf('runtime.entersyscall');
    const exitSyscall = startOf('runtime.exitsyscall');
    for (const func of this.#functions.filter(({ name }) => name === 'runtime.asyncPreempt')) {
      const call = this.#instructionsOf(func).find((each) => this.#calleeOf(each) === 'runtime.asyncPreempt2');
      if (call === undefined || enterSyscall === undefined || exitSyscall === undefined) continue;
      const frameBytes = this.#table.frameBytesAt(func, call.next);
      return { enterSyscall, exitSyscall, returnAddress: call.next, frameBytes };
    }
    throw new NoFunctionTable("this release of Go's runtime is not understood");
  }

  places(): readonly PlacedInstruction[] {
    return this.#functions.flatMap((func) => {
      const [frame] = this.#isCandidate(func) ? this.#table.framesAt(func, func.start).slice(-1) : [];
      return frame !== undefined && this.#isOwn(frame) ? this.#placesIn(func, frame) : [];
    });
  }

  /** A package's initializers run before any other goroutine. */
  #isCandidate({ name }: GoFunction): boolean {
    const [path, ownName] = splitSymbol(name) ?? [];
    return path !== undefined && !/^(?:runtime|internal\/)/.test(path) && !/^init(?:\.\d+)?$/.test(ownName!);
  }

  /** The build information of a test may lack its module, so the files below the working folder count too. */
  #isOwn({ name, file }: GoFrame): boolean {
    if (!file.endsWith('.go') || file.endsWith('_testmain.go')) return false;
    const isInProject = file.startsWith(`${process.cwd()}/`) && !/\/vendor\/|@v\d/.test(file);
    return isInProject || this.#originOf(splitSymbol(name)?.[0] ?? '') === 'program';
  }

  #placesIn(func: GoFunction, frame: GoFrame): readonly PlacedInstruction[] {
    const instructions = this.#instructionsOf(func);
    const operations = instructions.flatMap((instruction) => this.#operationOf(func, instruction) ?? []);
    const isSafe = ({ address }: { readonly address: number }): boolean =>
      this.#table.isSafePoint(func, address) && !unpreemptible.test(this.#table.framesAt(func, address)[0]!.name);
    const first = func.isNormal ? instructions.find(isSafe) : undefined;
    const entries = first === undefined ? [] : [entryAt(first.address, sourceFrameOf(frame))];
    return [...entries, ...placesAround(operations, instructions).filter(isSafe)];
  }

  #operationOf(func: GoFunction, instruction: Instruction): Operation | undefined {
    const callee = this.#calleeOf(instruction);
    const name = instruction.isAtomic ? atomicOperation : callee && operationNameOf(callee);
    if (!name) return undefined;
    const frames = this.#table.framesAt(func, instruction.address);
    const depth = frames.findIndex((each) => this.#isOwn(each));
    if (depth === -1) return undefined;
    // The source has the call of an inlined function, such as Lock, instead of its instructions.
    const inlined = frames[depth - 1];
    const shown = inlined === undefined ? name : shortNameOf(inlined.name);
    return { instruction, frame: sourceFrameOf(frames[depth]!), name: shown, synchronizes: true };
  }

  #calleeOf({ flow, target }: Instruction): string | undefined {
    return flow === 'call' || flow === 'jump' ? this.#namesByStart.get(target!) : undefined;
  }

  #instructionsOf({ start, end }: GoFunction): readonly Instruction[] {
    return instructionsOf(this.#elf, start, end);
  }
}
