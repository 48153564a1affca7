/** Short labels for messages and stored values. */

import { displayText, truncate } from '../../history/display.ts';
import type { Body, Json } from '../../node-contract/message.ts';
import { isRecord } from '../../reports/explain/field-text.ts';

const lengthMax = 90;

/** Formats a message as its type and the number of log entries that it carries, if any. */
export function formatMessage(body: Body): string {
  const { entries } = body as Body & { readonly entries?: unknown };
  const count = Array.isArray(entries) && entries.length > 0 ? ` (${entries.length})` : '';
  return `${displayText(body.type)}${count}`;
}

/**
 * Summarizes a protocol value in a few words. Log entries usually wrap a client request, so this shows the innermost
 * object that has a `type` field.
 */
export function summarizeJson(json: Json): string {
  const request = requestIn(json);
  const subject = request ?? json;
  if (!isObject(subject)) return truncate(displayText(JSON.stringify(json)), lengthMax);
  const { type, msg_id: _, in_reply_to: __, ...fields } = subject;
  const { term } = json as JsonObject;
  const words = [
    ...(subject === json || term === undefined ? [] : [`term ${JSON.stringify(term)}:`]),
    ...(type === undefined ? [] : [String(type)]),
    ...Object.entries(fields).map(([name, value]) => `${name} ${JSON.stringify(value)}`),
  ];
  return truncate(displayText(words.join(' ')), lengthMax);
}

type JsonObject = { readonly [key: string]: Json };

const isObject = (json: Json): json is JsonObject => isRecord(json);

function requestIn(json: Json): JsonObject | undefined {
  if (!isObject(json)) return undefined;
  for (const part of Object.values(json)) {
    const found = requestIn(part);
    if (found !== undefined) return found;
  }
  return 'type' in json ? json : undefined;
}
