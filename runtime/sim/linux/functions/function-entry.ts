/** One place at which a function starts. Inlining and generics give a function several. */
export interface FunctionEntry {
  /** A Go package, a Rust module, a C++ namespace, or a C source file. */
  readonly package: string;
  readonly isDependency: boolean;
  readonly name: string;
  /** The address in the executable file. */
  readonly address: number;
  readonly isInlined?: boolean;
}

/** The functions of an executable cannot be listed. The message is the reason for the user. */
export class NoFunctionTable extends Error {}

/** Returns the result of reading an executable, or the reason why that has failed. */
export function orReason<Result>(read: () => Result): Result | string {
  try {
    return read();
  } catch (error) {
    const { message, code } = error as NodeJS.ErrnoException;
    return error instanceof NoFunctionTable ? message : `cannot be read (${code ?? message})`;
  }
}
