import { SpecError } from '../../../harness/diagnostics/bad-input.ts';

/** Returns a pattern that finds the text, or the regular expression between its slashes. */
export function textPattern(text: string): RegExp {
  const [, expression = text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')] = /^\/(.+)\/$/s.exec(text) ?? [];
  try {
    return new RegExp(expression, 'm');
  } catch (error) {
    throw SpecError.invalidValue((error as Error).message);
  }
}
