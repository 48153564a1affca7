/** Finds the calls that a compiler has replaced with the code of their functions. See section 3.3.8 of DWARF 5. */
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import type { ElfFile } from '../functions/elf-file.ts';
import { type LineProgram, lastIndexAtOrBelow, type SourceLine } from './dwarf-lines.ts';
import { DwarfUnit, type Entry, numberOf } from './dwarf-units.ts';

export interface InlinedCall {
  /** The symbol of the called function, or its plain name if it has none. */
  readonly callee: string;
  readonly source: SourceLine | undefined;
}

/** A contiguous part of a call's code. */
interface Span {
  readonly start: number;
  readonly end: number;
  readonly entry: Entry;
  /** The span of the call that contains this one. */
  outer?: Span | undefined;
}

const tags = { inlinedCall: 0x1d, function: 0x2e };

/** A function's name is usually two references away. This limit ends a cycle in damaged data. */
const referencesMax = 8;

/** A linker moves a function that it has discarded to address 0, where its inlined calls may overlap other code. */
const isDiscarded = (unit: DwarfUnit, entry: Entry): boolean =>
  entry.tag === tags.function &&
  (entry.lowAddress ?? entry.ranges) !== undefined &&
  unit.rangesOf(entry).some(([start]) => start === 0);

/** Returns the spans in the order of their starts. The sort is stable, so each follows those that contain it. */
function spansOf(unit: DwarfUnit): readonly Span[] {
  const spans = [...unit.entriesWith(tags.inlinedCall, (entry) => isDiscarded(unit, entry))]
    .flatMap((entry) => unit.rangesOf(entry).map(([start, end]): Span => ({ start, end, entry })))
    .filter(({ start, end }) => start < end)
    .sort((a, b) => a.start - b.start);
  for (const [index, span] of spans.entries()) span.outer = innermostAt(spans[index - 1], span.start);
  return spans;
}

/** @param latest The last span that starts at or before the address. */
function innermostAt(latest: Span | undefined, address: number): Span | undefined {
  let span = latest;
  while (span !== undefined && span.end <= address) span = span.outer;
  return span;
}

export class InlineTable {
  readonly #units: readonly DwarfUnit[];
  readonly #unitsByProgram = new Map<number, DwarfUnit>();
  /** A unit is read only when needed, because most belong to dependencies. */
  readonly #spans = new Map<DwarfUnit, readonly Span[]>();

  /** Throws a RangeError if the section is damaged. */
  constructor(elf: ElfFile) {
    this.#units = DwarfUnit.allOf(elf);
    for (const unit of this.#units) {
      const program = orUndefined(() => unit.root.lineProgram, RangeError);
      if (program !== undefined) this.#unitsByProgram.set(numberOf(program), unit);
    }
  }

  /** Returns the compiler's working folder for the line program at an offset. */
  folderOf(programOffset: number): string | undefined {
    const unit = this.#unitsByProgram.get(programOffset);
    return unit?.root.folder && unit.textOf(unit.root.folder);
  }

  /** Returns the calls whose code has the address, the innermost first. A unit that cannot be read has none. */
  callsAt(address: number, { offset, files }: LineProgram): readonly InlinedCall[] {
    const unit = this.#unitsByProgram.get(offset);
    if (unit === undefined) return [];
    const spans = this.#spansOf(unit);
    const latest = spans[lastIndexAtOrBelow(spans.length, (index) => spans[index]!.start, address)];
    const calls: InlinedCall[] = [];
    for (let span = innermostAt(latest, address); span !== undefined; span = innermostAt(span.outer, address)) {
      const { entry } = span;
      const [file, line] = [entry.callFile && files[numberOf(entry.callFile)], numberOf(entry.callLine)];
      const callee = orUndefined(() => this.#nameOf(unit, entry), RangeError) ?? 'an inlined function';
      calls.push({ callee, source: file === undefined || line === 0 ? undefined : { file, line } });
    }
    return calls;
  }

  /** Returns the addresses of the calls that are in a wanted file. */
  addressesOfCallsIn({ offset, files }: LineProgram, isWanted: (file: string) => boolean): readonly number[] {
    const unit = this.#unitsByProgram.get(offset);
    const wanted = files.map((file) => file !== undefined && isWanted(file));
    if (unit === undefined || !wanted.includes(true)) return [];
    return this.#spansOf(unit).flatMap(({ start, entry }) => (wanted[numberOf(entry.callFile)] ? start : []));
  }

  #spansOf(unit: DwarfUnit): readonly Span[] {
    return getOrInsert(this.#spans, unit, () => orUndefined(() => spansOf(unit), RangeError) ?? []);
  }

  #nameOf(unit: DwarfUnit, { symbol, name, origin, declaration }: Entry, references = 0): string | undefined {
    if (symbol !== undefined) return unit.textOf(symbol);
    const reference = origin ?? declaration;
    if (reference === undefined || references === referencesMax) return name && unit.textOf(name);
    const offset = numberOf(reference) + (reference.kind === 'unitOffset' ? unit.start : 0);
    const owner = this.#units[lastIndexAtOrBelow(this.#units.length, (index) => this.#units[index]!.start, offset)];
    return owner && this.#nameOf(owner, owner.entryAt(offset), references + 1);
  }
}
