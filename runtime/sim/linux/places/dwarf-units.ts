/** Reads the entries of the section .debug_info. See sections 7.5 and 2.17 of DWARF 5. Damaged data causes a RangeError. */
import { type ElfFile, textAt, wordAt } from '../functions/elf-file.ts';
import { DwarfCursor } from './dwarf-cursor.ts';
import { type FormValue, implicitConstantForm, longFormatMark, readForm } from './dwarf-forms.ts';

const attributeNames = {
  3: 'name',
  16: 'lineProgram',
  17: 'lowAddress',
  18: 'highAddress',
  27: 'folder',
  49: 'origin',
  71: 'declaration',
  85: 'ranges',
  88: 'callFile',
  89: 'callLine',
  110: 'symbol',
  114: 'stringsBase',
  115: 'addressesBase',
  116: 'rangesBase',
  8199: 'symbol',
} as const;

type AttributeName = (typeof attributeNames)[keyof typeof attributeNames];

/** Has only the attributes that ftest uses. */
export type Entry = { readonly tag: number; readonly hasChildren: boolean } & Partial<Record<AttributeName, FormValue>>;

export type AddressRange = readonly [start: number, end: number];

interface Abbreviation {
  readonly tag: number;
  readonly hasChildren: boolean;
  readonly attributes: readonly {
    readonly name: AttributeName | undefined;
    readonly form: number;
    readonly constant: FormValue | undefined;
  }[];
}

const sectionNames = ['info', 'abbrev', 'str', 'line_str', 'str_offsets', 'addr', 'ranges', 'rnglists'] as const;

type Sections = Readonly<Record<(typeof sectionNames)[number], Buffer>>;

const rangeKinds = { end: 0, baseIndex: 1, indexes: 2, indexAndLength: 3, offsets: 4, base: 5, addresses: 6 };

/** The unit types of DWARF 5 whose headers have no further fields. */
const plainUnitTypes = [1, 3];

export const numberOf = (value: FormValue | undefined): number => Number(value?.stored ?? 0);

function readAbbreviations(cursor: DwarfCursor): ReadonlyMap<number, Abbreviation> {
  const all = new Map<number, Abbreviation>();
  for (let code = cursor.varying(); code !== 0; code = cursor.varying()) {
    const tag = cursor.varying();
    const attributes: Abbreviation['attributes'][number][] = [];
    const hasChildren = cursor.unsigned(1) !== 0;
    for (let id = cursor.varying(), form = cursor.varying(); id !== 0; id = cursor.varying(), form = cursor.varying()) {
      const constant: FormValue | undefined =
        form === implicitConstantForm ? { kind: 'constant', stored: cursor.signedVarying() } : undefined;
      attributes.push({ name: attributeNames[id as keyof typeof attributeNames], form, constant });
    }
    all.set(code, { tag, hasChildren, attributes });
  }
  return all;
}

/** The entries of one source file, or of one part of a crate. */
export class DwarfUnit {
  /** Offsets in the section. */
  readonly start: number;
  readonly end: number;
  readonly #sections: Sections;
  readonly #version: number;
  readonly #abbreviationsAt: number;
  /** Undefined if the unit has only types, or if its entries are in another file. */
  readonly #rootAt: number | undefined;
  #abbreviations: ReadonlyMap<number, Abbreviation> | undefined;
  #root: Entry | undefined;

  private constructor(sections: Sections, start: number) {
    const cursor = new DwarfCursor(sections.info, start);
    this.#sections = sections;
    this.start = start;
    this.end = cursor.unsigned(4) + cursor.at;
    this.#version = cursor.unsigned(2);
    const isPlain = this.#version < 5 || plainUnitTypes.includes(cursor.unsigned(2) & 0xff);
    this.#abbreviationsAt = cursor.unsigned(4);
    this.#rootAt = isPlain ? cursor.at + (this.#version < 5 ? 1 : 0) : undefined;
  }

  /** Returns the units in the order of their offsets. They can still be read after the file is closed. */
  static allOf(elf: ElfFile): readonly DwarfUnit[] {
    const sections = Object.fromEntries(sectionNames.map((name) => [name, elf.debugBytesOf(`.debug_${name}`)]));
    const { info } = sections as Sections;
    const units: DwarfUnit[] = [];
    for (let at = 0; at < info.length && info.readUInt32LE(at) !== longFormatMark; at = units.at(-1)!.end)
      units.push(new DwarfUnit(sections as Sections, at));
    return units.filter((unit) => unit.#rootAt !== undefined);
  }

  get root(): Entry {
    this.#root ??= this.entryAt(this.#rootAt!);
    return this.#root;
  }

  entryAt(offset: number): Entry {
    return this.#read(new DwarfCursor(this.#sections.info, offset));
  }

  /** Yields the entries with a tag, each before those that it contains. It leaves out the contents of the entries that `isExcluded` matches. */
  *entriesWith(tag: number, isExcluded: (entry: Entry) => boolean): Generator<Entry> {
    let excludedDepth = 0;
    for (const cursor = new DwarfCursor(this.#sections.info, this.#rootAt); cursor.at < this.end; ) {
      const entry = this.#read(cursor);
      if (excludedDepth > 0 || isExcluded(entry)) excludedDepth += entry.tag === 0 ? -1 : Number(entry.hasChildren);
      else if (entry.tag === tag) yield entry;
    }
  }

  textOf({ kind, stored }: FormValue): string {
    const { str, line_str, str_offsets } = this.#sections;
    if (typeof stored === 'string') return stored;
    if (kind === 'stringIndex')
      return textAt(str, str_offsets.readUInt32LE(numberOf(this.root.stringsBase) + 4 * stored));
    return textAt(kind === 'lineStringOffset' ? line_str : str, stored);
  }

  rangesOf({ lowAddress, highAddress, ranges }: Entry): readonly AddressRange[] {
    if (ranges !== undefined) return this.#version < 5 ? this.#oldRangesAt(numberOf(ranges)) : this.#rangesAt(ranges);
    const low = this.#addressOf(lowAddress);
    return [[low, highAddress?.kind === 'constant' ? low + numberOf(highAddress) : this.#addressOf(highAddress)]];
  }

  /** The end of a list of children has the tag 0. */
  #read(cursor: DwarfCursor): Entry {
    const code = cursor.varying();
    if (code === 0) return { tag: 0, hasChildren: false };
    this.#abbreviations ??= readAbbreviations(new DwarfCursor(this.#sections.abbrev, this.#abbreviationsAt));
    const abbreviation = this.#abbreviations.get(code);
    if (abbreviation === undefined) throw new RangeError(`unknown DWARF abbreviation ${code}`);
    const entry: Entry = { tag: abbreviation.tag, hasChildren: abbreviation.hasChildren };
    for (const { name, form, constant } of abbreviation.attributes) {
      const value = constant ?? readForm(cursor, form);
      if (name !== undefined) entry[name] = value;
    }
    return entry;
  }

  #addressOf(value: FormValue | undefined): number {
    return value?.kind === 'addressIndex' ? this.#addressAt(numberOf(value)) : numberOf(value);
  }

  #addressAt(index: number): number {
    return wordAt(this.#sections.addr, numberOf(this.root.addressesBase) + 8 * index);
  }

  #oldRangesAt(offset: number): readonly AddressRange[] {
    const cursor = new DwarfCursor(this.#sections.ranges, offset);
    const ranges: AddressRange[] = [];
    for (let base = this.#addressOf(this.root.lowAddress); ; ) {
      const [start, end] = [cursor.signed(8), cursor.signed(8)];
      if (start === 0 && end === 0) return ranges;
      if (start === -1) base = end;
      else ranges.push([base + start, base + end]);
    }
  }

  #rangesAt(list: FormValue): readonly AddressRange[] {
    const { rnglists } = this.#sections;
    const table = numberOf(this.root.rangesBase);
    const offset =
      list.kind === 'rangesIndex' ? table + rnglists.readUInt32LE(table + 4 * numberOf(list)) : numberOf(list);
    const cursor = new DwarfCursor(rnglists, offset);
    const indexed = (): number => this.#addressAt(cursor.varying());
    const ranges: AddressRange[] = [];
    let base = this.#addressOf(this.root.lowAddress);
    for (let kind = cursor.unsigned(1); kind !== rangeKinds.end; kind = cursor.unsigned(1)) {
      if (kind === rangeKinds.baseIndex) base = indexed();
      else if (kind === rangeKinds.base) base = cursor.unsigned(8);
      else if (kind === rangeKinds.offsets) ranges.push([base + cursor.varying(), base + cursor.varying()]);
      else if (kind === rangeKinds.indexes) ranges.push([indexed(), indexed()]);
      else if (kind === rangeKinds.addresses) ranges.push([cursor.unsigned(8), cursor.unsigned(8)]);
      else {
        const start = kind === rangeKinds.indexAndLength ? indexed() : cursor.unsigned(8);
        ranges.push([start, start + cursor.varying()]);
      }
    }
    return ranges;
  }
}
