/** PostgreSQL's own parser. It is WebAssembly that takes a tenth of a second to load, so only explanations load it. */

import type { ParseResult } from 'libpg-query';
import { secretMask } from '../secrets/secrets.ts';
import { orUndefined } from '../support/or-undefined.ts';
import { asPostgresSyntax } from './mysql-translation.ts';

let parse: ((sql: string) => ParseResult) | undefined;

export async function loadSqlParser(): Promise<void> {
  try {
    const { loadModule, parseSync } = await import('libpg-query');
    await loadModule();
    parse = parseSync;
  } catch {
    // WebAssembly may be turned off, or lack address space. That must not cost the user a finding.
  }
}

/** Returns a tree whose locations are indexes in `sql`, or undefined if that is malformed or the parser is not loaded. */
export function syntaxTreeOf(sql: string): ParseResult | undefined {
  // The parser counts bytes, so both replacements keep the length.
  const ascii = sql.replace(/[\u0080-\uffff]/g, 'x').replaceAll(secretMask, '"*"');
  return (
    orUndefined(() => (ascii.includes('`') ? undefined : parse?.(ascii))) ??
    orUndefined(() => parse?.(asPostgresSyntax(ascii)))
  );
}
