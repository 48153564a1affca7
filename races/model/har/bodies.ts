/** Restores the bodies of a HAR entry, with one character for each byte. Each tool stores them in its own way. */

import type { HarValue } from './har-value.ts';

/** Returns a body that Playwright has stored beside the HAR file, or undefined if there is none with that name. */
export type ReadAttachment = (name: string) => Buffer | undefined;

export const bytesOf = (text: string): string => Buffer.from(text).toString('latin1');

const defaultBoundary = 'ftest-form-boundary';

/** Returns undefined if the file does not have the body. */
export function storedBodyOf(content: HarValue, readAttachment: ReadAttachment): string | undefined {
  // The first name is Playwright's in a HAR file, and the second in a trace.
  const attachment = [content.field('_file'), content.field('_sha1')].find(({ isAbsent }) => !isAbsent);
  const text = content.field('text').optionalText();
  if (attachment !== undefined && !text) {
    const bytes = readAttachment(attachment.text());
    if (bytes !== undefined) return bytes.toString('latin1');
    attachment.refuse("names a file that is not beside the recording: copy it there, or record with content: 'embed'");
  }
  if (text === undefined) return undefined;
  const isBase64 = content.field('encoding').optionalText() === 'base64';
  return isBase64 ? Buffer.from(text, 'base64').toString('latin1') : bytesOf(text);
}

/** Chrome stores the parameters of a form as they were sent, and the other tools decode them. */
function formOf(parameters: readonly HarValue[], areEncoded: boolean): string {
  const pairs = parameters.map((each): [string, string] => [
    each.field('name').text(),
    each.field('value').optionalText() ?? '',
  ]);
  return areEncoded ? bytesOf(pairs.map((pair) => pair.join('=')).join('&')) : String(new URLSearchParams(pairs));
}

function partOf(parameter: HarValue, boundary: string): string {
  const [fileName, type] = ['fileName', 'contentType'].map((name) => parameter.field(name).optionalText());
  const file = fileName === undefined ? '' : `; filename="${fileName}"`;
  return [
    `--${boundary}`,
    `Content-Disposition: form-data; name="${parameter.field('name').text()}"${file}`,
    ...(type === undefined ? [] : [`Content-Type: ${type}`]),
    '',
    `${parameter.field('value').optionalText() ?? ''}\r\n`,
  ].join('\r\n');
}

export interface RequestBody {
  readonly body: string;
  /** The value of Content-Type. */
  readonly type: string;
}

/** Uses the parameters of a form only if the file does not have its text. */
export function requestBodyOf(
  postData: HarValue,
  type: string,
  isFromChrome: boolean,
  readAttachment: ReadAttachment,
): RequestBody {
  const stored = storedBodyOf(postData, readAttachment);
  const parameters = postData.field('params').items();
  if (stored || parameters.length === 0) return { body: stored ?? '', type };
  if (!type.includes('multipart'))
    return { body: formOf(parameters, isFromChrome), type: type || 'application/x-www-form-urlencoded' };
  const boundary = /boundary="?([^";]+)/i.exec(type)?.[1] ?? defaultBoundary;
  return {
    body: bytesOf(`${parameters.map((each) => partOf(each, boundary)).join('')}--${boundary}--\r\n`),
    type: `multipart/form-data; boundary=${boundary}`,
  };
}
