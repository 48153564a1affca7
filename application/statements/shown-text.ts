/** Turns a request into text for people. It masks the values that only the structure reveals; `maskCredentials` does the rest. */

import type { ExactValue, RedisRequest } from '../../harness/recording/decoded-request.ts';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import { isCredentialName } from '../../harness/secrets/credential-names.ts';
import { maskSecrets, secretMask } from '../../harness/secrets/secrets.ts';
import { statementText } from '../credentials/sql-secrets.ts';

export const valueLengthMax = 200;
/** Secrets are masked in this much text, so that the cut does not leave the start of one. */
export const maskedLengthMax = 4096;

function shownValue(value: ExactValue): string {
  if (value === null) return 'NULL';
  if (typeof value !== 'string')
    return value.start === undefined ? `(${value.sizeBytes} bytes)` : shownValue(value.start);
  const text = maskSecrets(value.slice(0, maskedLengthMax));
  return text.length > valueLengthMax ? `${text.slice(0, valueLengthMax)}…` : text;
}

function commandText({ command, parameters, script }: RedisRequest): string {
  if (/^(?:auth|hello)$/i.test(command)) return command;
  const words = [command];
  for (const value of parameters) {
    // The fields of a hash alternate with their values.
    const previous = words.at(-1)!;
    words.push(/^[\w-]+$/.test(previous) && isCredentialName(previous) ? secretMask : shownValue(value));
  }
  return words.join(' ') + (script === undefined ? '' : ` [script ${script}]`);
}

export function shownTextOf({
  text,
  decodedText = text,
  decoded,
}: Pick<ProgramStep, 'text' | 'decodedText' | 'decoded'>): string {
  if (decoded === undefined || decoded.protocol === 'http') return decodedText;
  return 'command' in decoded ? commandText(decoded) : statementText(decoded.sql, decoded.parameters.map(shownValue));
}
