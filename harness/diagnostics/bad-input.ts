/** The error codes of `BadInput`, each with its meaning. Codes are stable; messages may be reworded. */
export const errorCodeMeanings = {
  'unknown-name': 'A command, option, target, workload, fault, node, or other name does not exist.',
  'invalid-value': 'A value has the wrong type or form, or is out of range.',
  'missing-value': 'A required argument, option, or field was not given.',
  conflict: 'Options or inputs are valid separately but cannot be combined.',
  unsupported: 'The target, runtime, workload, or checker does not support what was requested.',
  'invalid-definition': 'A config file cannot be loaded, or it defines an invalid target, workload, nemesis, or model.',
  'invalid-schedule': 'A schedule file is malformed or does not fit the test.',
  'invalid-history': 'A history is malformed or does not fit the workload.',
  'not-a-run': 'A folder is not a stored run, or its files are damaged.',
  'file-access': 'A file or folder does not exist or cannot be read or written.',
  unavailable: 'This machine lacks a required program, package, permission, port, or service.',
  'bad-input': 'Any other problem with the input.',
} as const;

/** A stable identifier for a kind of bad input. */
export type BadInputCode = keyof typeof errorCodeMeanings;

/** Returns a static method that creates an error of its own class with this code. */
const withCode = (code: BadInputCode) =>
  function <Thrown>(this: new (message: string, options: object) => Thrown, message: string, cause?: unknown): Thrown {
    return new this(message, cause === undefined ? { code } : { code, cause });
  };

/**
 * An error in the caller's input, for which the command line exits with 254. The message says what was wrong and what
 * to do about it. Programs should test `code` instead of the message.
 */
export class BadInput extends Error {
  // One constructor for each code, as in `SpecError.unsupported(message)`.
  static readonly unknownName = withCode('unknown-name');
  static readonly invalidValue = withCode('invalid-value');
  static readonly missingValue = withCode('missing-value');
  static readonly conflict = withCode('conflict');
  static readonly unsupported = withCode('unsupported');
  static readonly invalidDefinition = withCode('invalid-definition');
  static readonly invalidSchedule = withCode('invalid-schedule');
  static readonly invalidHistory = withCode('invalid-history');
  static readonly notARun = withCode('not-a-run');
  static readonly fileAccess = withCode('file-access');
  static readonly unavailable = withCode('unavailable');

  override readonly name: 'BadInput' | 'SpecError' | 'NotARun' = 'BadInput';
  /** The kind of problem. */
  readonly code: BadInputCode;

  constructor(message?: string, options?: ErrorOptions & { readonly code?: BadInputCode }) {
    super(message, options);
    this.code = options?.code ?? 'bad-input';
  }
}

/** Thrown for a test or definition that cannot be run. The command line exits with 254. Programs should test `code`. */
export class SpecError extends BadInput {
  override readonly name = 'SpecError';
}
