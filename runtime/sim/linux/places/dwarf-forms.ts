/** The encodings of values in DWARF 2 to 5, in the 32-bit format of a 64-bit program. See section 7.5.5 of DWARF 5. */
import type { DwarfCursor } from './dwarf-cursor.ts';

/** The meaning of a stored value. An index or an offset must still be looked up in another section. */
export type FormKind =
  | 'constant'
  | 'address'
  | 'addressIndex'
  | 'text'
  | 'stringOffset'
  | 'lineStringOffset'
  | 'stringIndex'
  | 'unitOffset'
  | 'sectionOffset'
  | 'rangesIndex'
  | 'ignored';

export interface FormValue {
  readonly kind: FormKind;
  readonly stored: number | string;
}

type Read = (cursor: DwarfCursor) => number | string;

/** Its value is in the abbreviation instead of the entry. */
export const implicitConstantForm = 0x21;

/** Starts a unit in the 64-bit format, which is not read. */
export const longFormatMark = 0xffffffff;

const fixed =
  (length: number): Read =>
  (cursor) =>
    cursor.unsigned(length);

const varying: Read = (cursor) => cursor.varying();

const block =
  (lengthOf: Read): Read =>
  (cursor) => {
    cursor.skip(Number(lengthOf(cursor)));
    return 0;
  };

const forms = new Map<number, readonly [FormKind, Read]>([
  [0x01, ['address', fixed(8)]],
  [0x03, ['ignored', block(fixed(2))]],
  [0x04, ['ignored', block(fixed(4))]],
  [0x05, ['constant', fixed(2)]],
  [0x06, ['constant', fixed(4)]],
  [0x07, ['constant', fixed(8)]],
  [0x08, ['text', (cursor) => cursor.text()]],
  [0x09, ['ignored', block(varying)]],
  [0x0a, ['ignored', block(fixed(1))]],
  [0x0b, ['constant', fixed(1)]],
  [0x0c, ['constant', fixed(1)]],
  [0x0d, ['constant', (cursor) => cursor.signedVarying()]],
  [0x0e, ['stringOffset', fixed(4)]],
  [0x0f, ['constant', varying]],
  [0x10, ['sectionOffset', fixed(4)]],
  [0x11, ['unitOffset', fixed(1)]],
  [0x12, ['unitOffset', fixed(2)]],
  [0x13, ['unitOffset', fixed(4)]],
  [0x14, ['unitOffset', fixed(8)]],
  [0x15, ['unitOffset', varying]],
  [0x17, ['sectionOffset', fixed(4)]],
  [0x18, ['ignored', block(varying)]],
  [0x19, ['constant', () => 1]],
  [0x1a, ['stringIndex', varying]],
  [0x1b, ['addressIndex', varying]],
  [0x1e, ['ignored', block(() => 16)]],
  [0x1f, ['lineStringOffset', fixed(4)]],
  [0x20, ['ignored', fixed(8)]],
  [0x22, ['ignored', varying]],
  [0x23, ['rangesIndex', varying]],
  ...[1, 2, 3, 4].map((length) => [0x24 + length, ['stringIndex', fixed(length)]] as const),
  ...[1, 2, 3, 4].map((length) => [0x28 + length, ['addressIndex', fixed(length)]] as const),
]);

/** Throws a RangeError for an unknown form, because the rest of its unit cannot be read then. */
export function readForm(cursor: DwarfCursor, form: number): FormValue {
  const known = forms.get(form);
  if (known === undefined) throw new RangeError(`unknown DWARF form ${form}`);
  return { kind: known[0], stored: known[1](cursor) };
}
