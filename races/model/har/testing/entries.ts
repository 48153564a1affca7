/** Builds the JSON of HAR files for tests. */

type Headers = Readonly<Record<string, string>>;

export interface Message {
  readonly status?: number;
  readonly headers?: Headers;
  readonly body?: string;
}

const listOf = (headers: Headers = {}): object[] => Object.entries(headers).map(([name, value]) => ({ name, value }));

/** @param line A method and a URL, such as `POST /orders`. The default origin is https://shop.test. */
export function entry(line: string, request: Message = {}, response: Message = {}, fields: object = {}): object {
  const [method, url = ''] = line.split(' ');
  const { status = 200, body = '' } = response;
  return {
    request: {
      method,
      url: new URL(url, 'https://shop.test').href,
      headers: listOf(request.headers),
      ...(request.body !== undefined && { postData: { text: request.body } }),
    },
    response: { status, headers: listOf(response.headers), content: { size: body.length, text: body } },
    ...fields,
  };
}

export const harText = (entries: readonly object[], creator = 'Firefox'): string =>
  JSON.stringify({ log: { creator: { name: creator }, entries } });

export const json = (value: unknown, headers?: Headers): Message => ({
  headers: { 'content-type': 'application/json', ...headers },
  body: JSON.stringify(value),
});

export const page = (body: string, headers?: Headers): Message => ({
  headers: { 'content-type': 'text/html', ...headers },
  body,
});

export const form = (body: string, headers?: Headers): Message => ({
  headers: { 'content-type': 'application/x-www-form-urlencoded', ...headers },
  body,
});

export const redirect = (location: string): Message => ({ status: 302, headers: { location } });
