/** Lists the places of an executable, once for each thread. */
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { type CodePlace, placeNameOf } from '../../../../harness/recording/code-places.ts';
import type { Breakpoint } from '../breakpoint-link.ts';
import { ElfFile, versionOf, withOpenFile } from '../functions/elf-file.ts';
import { NoFunctionTable, orReason } from '../functions/function-entry.ts';
import { checkHasFunctions, replaceableByteAt } from '../functions/function-table.ts';
import { isGo } from '../functions/go-functions.ts';
import { GoPlaces, type GoRuntime } from './go-places.ts';
import { NativePlaces } from './native-places.ts';
import type { PlacedInstruction } from './operations.ts';
import { SymbolIndex } from './symbol-index.ts';

export interface TablePlace {
  readonly name: string;
  readonly place: CodePlace;
  /** Inlining and generics give a place several instructions. */
  readonly breakpoints: Breakpoint[];
}

/** A single step would show its trap flag to these instructions, PUSHF and POPF. */
const unsteppableBytes = [0x9c, 0x9d];

export class PlaceTable {
  readonly byName = new Map<string, TablePlace>();
  readonly byOffset = new Map<number, TablePlace>();
  /** Present for Go: the `go_runtime`, and the breakpoint that it names. */
  readonly go: { readonly runtime: Uint8Array; readonly breakpoint: Breakpoint } | undefined;

  /** Throws a NoFunctionTable, or a RangeError if the file is damaged. */
  constructor(elf: ElfFile) {
    checkHasFunctions(elf);
    const go = isGo(elf) ? new GoPlaces(elf) : undefined;
    this.go = go && describeRuntime(elf, go.runtime());
    // An operation at the entry of a function is the better name for both.
    const all = (go ?? new NativePlaces(elf, new SymbolIndex(elf))).places();
    for (const each of new Map(all.map((placed) => [placed.address, placed])).values()) this.#add(elf, each);
    if (this.byName.size === 0) throw new NoFunctionTable('no symbols outside the standard library');
  }

  /** Returns the place with this name, or else those whose names start with it. */
  matching(text: string): readonly TablePlace[] {
    const exact = this.byName.get(text);
    return exact === undefined ? [...this.byName.values()].filter(({ name }) => name.startsWith(text)) : [exact];
  }

  #add(elf: ElfFile, { address, place }: PlacedInstruction): void {
    const breakpoint = breakpointAt(elf, address);
    if (breakpoint === undefined) return;
    const name = placeNameOf(place);
    const known = getOrInsert(this.byName, name, (): TablePlace => ({ name, place, breakpoints: [] }));
    known.breakpoints.push(breakpoint);
    this.byOffset.set(breakpoint.offset, known);
  }
}

function breakpointAt(elf: ElfFile, address: number): Breakpoint | undefined {
  const originalByte = replaceableByteAt(elf, address);
  if (originalByte === undefined || unsteppableBytes.includes(originalByte)) return undefined;
  return { offset: address - elf.entryPoint, originalByte, isCounted: true };
}

function describeRuntime(elf: ElfFile, runtime: GoRuntime): NonNullable<PlaceTable['go']> {
  const { enterSyscall, exitSyscall, returnAddress, frameBytes } = runtime;
  const offsets = [enterSyscall, exitSyscall, returnAddress].map((address) => address - elf.entryPoint);
  const breakpoint = breakpointAt(elf, returnAddress);
  if (breakpoint === undefined) throw new NoFunctionTable("this release of Go's runtime is not understood");
  return { runtime: new Uint8Array(BigInt64Array.from([...offsets, frameBytes], BigInt).buffer), breakpoint };
}

/** A suite has an executable for each package, and its tests take turns. */
const tablesMax = 256;
const tables = new Map<string, PlaceTable | string>();

/** Returns the reason if the executable at a path has no places. */
export const placeTableAt = (path: string): PlaceTable | string =>
  orReason(() =>
    withOpenFile(path, (fd) => {
      const key = `${process.cwd()} ${versionOf(fd)}`;
      if (!tables.has(key) && tables.size === tablesMax) tables.delete([...tables.keys()][0]!);
      return getOrInsert(tables, key, () => orReason(() => new PlaceTable(new ElfFile(fd))));
    }),
  );
