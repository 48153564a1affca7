import { assertionPrefix } from '../results/assertions.ts';

/** The rejection of an operation in which a server's own check has found damaged data. It makes the run invalid. */
export class IntegrityViolation extends Error {
  override readonly name = 'IntegrityViolation';

  /** Returns the log line of a violated assertion. */
  asAssertion(operation: string): string {
    const message = `the operation ${operation} finds no damaged data`;
    const record = { assert_type: 'always', hit: true, condition: false, message, details: { error: this.message } };
    return `${assertionPrefix}${JSON.stringify(record)}}`;
  }
}
