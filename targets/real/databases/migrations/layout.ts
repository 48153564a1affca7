/** The conventions by which migration tools name and order the files of a folder. */
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';

export interface MigrationFolder {
  readonly path: string;
  /** All files at or below the folder, by path, with numbers in numeric order. */
  readonly files: readonly string[];
  readonly sqlFiles: readonly string[];
}

export interface Layout {
  readonly tool: string;
  /** Whether comments may divide a file into up and down sections. */
  readonly hasSections?: boolean;
  recognizes(folder: MigrationFolder): boolean;
  /** Returns the files that the tool would apply to an empty database. Throws a SpecError if ftest cannot do the same. */
  order(folder: MigrationFolder): readonly string[];
  /** Throws a SpecError if the tool would change the statement before it runs it. */
  checkStatement?(file: string, text: string): void;
}

export const refusal = (file: string, reason: string): SpecError =>
  SpecError.unsupported(
    `cannot apply ${file} as its migration tool would, because ${reason}: run the tool with migrate, or set schema to an array of SQL files`,
  );

/** Throws a SpecError that names the first of the files, if there is one. */
export function refuseAny([file]: readonly string[], reason: string): void {
  if (file !== undefined) throw refusal(file, reason);
}

/** Sorts files by a key that the tool requires to be unique. */
export function inVersionOrder(files: readonly string[], versionOf: (file: string) => string): readonly string[] {
  const byVersion = new Map<string, string>();
  for (const file of files) {
    const other = byVersion.get(versionOf(file));
    if (other !== undefined) throw refusal(file, `${other} has the same version`);
    byVersion.set(versionOf(file), file);
  }
  return [...byVersion.keys()].sort().map((version) => byVersion.get(version) as string);
}
