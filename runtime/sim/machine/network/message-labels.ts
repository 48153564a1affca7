/** Names a write for the message diagram. The simulator knows no application protocol, so it only recognizes shapes. */

const sampleBytes = 300;

const http2Frames = [
  'DATA',
  'HEADERS',
  'PRIORITY',
  'RST_STREAM',
  'SETTINGS',
  'PUSH',
  'PING',
  'GOAWAY',
  'WINDOW_UPDATE',
];

export function labelOf(bytes: Buffer): string {
  const text = bytes.toString('latin1', 0, sampleBytes);
  const [, method, path = ''] = /^([A-Z]{3,7}) (\/[^ ?]*)\S* HTTP\/1/.exec(text) ?? [];
  // Keys and ids in a path would give every request a label of its own.
  if (method !== undefined) return `${method} ${path.replace(/\/(?!v\d+\b)[^/]*\d[^/]*/g, '/*').slice(0, 40)}`;
  const [, status] = /^HTTP\/1\.\d (\d{3})/.exec(text) ?? [];
  if (status !== undefined) return `HTTP ${status}`;
  if (text.startsWith('PRI * HTTP/2')) return 'HTTP/2';
  return http2LabelOf(bytes) ?? webSocketLabelOf(bytes) ?? jsonLabelOf(text) ?? 'data';
}

/** Returns the value of a field that usually names the message, or otherwise the name of the first field. */
function jsonLabelOf(text: string): string | undefined {
  const [, type] = /"(?:type|method|op|cmd|command|kind|event|action)" ?: ?"([\w./:-]{1,32})"/.exec(text) ?? [];
  return type ?? /^\{ ?"([a-z_]{1,24})"/i.exec(text)?.[1];
}

/** Recognizes a write that consists of whole frames, and names the most telling one. */
function http2LabelOf(bytes: Buffer): string | undefined {
  const types: number[] = [];
  let at = 0;
  for (; at + 9 <= bytes.length; at += 9 + bytes.readUIntBE(at, 3)) types.push(bytes[at + 3] as number);
  if (at !== bytes.length) return undefined;
  return http2Frames[types.includes(1) ? 1 : Math.min(...types.slice(0, 100))];
}

function webSocketLabelOf(bytes: Buffer): string | undefined {
  const [first = 0, second = 0] = bytes;
  const kind = { 129: 'text', 130: 'binary', 136: 'close', 137: 'ping', 138: 'pong' }[first];
  if (kind === undefined) return undefined;
  const maskAt = { 126: 4, 127: 10 }[second & 127] ?? 2;
  const isMasked = second > 127;
  const start = maskAt + (isMasked ? 4 : 0);
  const length = maskAt === 2 ? second & 127 : bytes.length - start;
  if (start + length > bytes.length || length < 0) return undefined;
  const payload = Buffer.from(bytes.subarray(start, start + Math.min(length, sampleBytes)));
  const unmasked = isMasked ? payload.map((byte, i) => byte ^ (bytes[maskAt + (i % 4)] as number)) : payload;
  return jsonLabelOf(Buffer.from(unmasked).toString('latin1')) ?? `WebSocket ${kind}`;
}
