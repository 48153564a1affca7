/** Masks the credentials in source code and in printed objects, which assign values in more ways than payloads do. */

import { isCredentialName } from './credential-names.ts';
import { maskCredentials, secretMask } from './secrets.ts';

/** A name, perhaps quoted or with a type, and an operator that gives it a value or a default. */
const assignment = /(?<![\w-])([\w-]+)(['"]?\]?(?::? \w+)? *(?::=|=>|={1,3}|:|\?\?|\|\|) *|['"], *)/;
const literal = /'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`[^`\n]*`/;
const assignedLiteral = new RegExp(`${assignment.source}(?=${literal.source})`, 'g');

export function maskCode(text: string): string {
  let masked = text;
  for (const { 0: start, 1: name, index } of [...text.matchAll(assignedLiteral)].reverse()) {
    const at = index + start.length;
    if (isCredentialName(name!)) masked = masked.slice(0, at) + masked.slice(at).replace(literal, `'${secretMask}'`);
  }
  return maskCredentials(masked);
}
