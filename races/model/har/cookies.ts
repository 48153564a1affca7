/**
 * Translates the cookies of a recording into those of a replay. One jar would not do, because a recording may have several
 * users. Each request therefore gets the counterparts of the cookies that it had.
 */

import type { HttpMessage } from '../../../application/http/http-messages.ts';

type Cookies = ReadonlyMap<string, string>;

function cookieOf(text: string): readonly [name: string, value: string] {
  const [name = '', ...value] = text.trim().split('=');
  return [name, value.join('=')];
}

const headersNamed = ({ headers }: HttpMessage, lowerCaseName: string): readonly string[] =>
  headers.flatMap(([name, value]) => (name.toLowerCase() === lowerCaseName ? value : []));

/** HTTP/2 may have a header for each cookie. */
export function sentCookiesOf(request: HttpMessage): Cookies {
  const pairs = headersNamed(request, 'cookie').flatMap((header) => header.split(';'));
  return new Map(pairs.filter((pair) => pair.includes('=')).map(cookieOf));
}

/** A removed cookie has an empty value. */
export function setCookiesOf(response: HttpMessage): Cookies {
  return new Map(
    headersNamed(response, 'set-cookie').map((header) => {
      const [name, value] = cookieOf(header.split(';', 1)[0]!);
      const isRemoved = /;\s*(?:max-age=(?:0|-\d+)\s*(?:;|$)|expires=[^;]*19[67]\d)/i.test(header);
      return [name, isRemoved ? '' : value];
    }),
  );
}

export class ReplayCookies {
  /** The current value for each recorded `NAME=VALUE`. */
  readonly #counterparts = new Map<string, string>();
  /** The cookies that no recorded request has, as in a sanitized file. All later requests get them. */
  readonly #unrecorded = new Map<string, string>();
  readonly #recordedNames: ReadonlySet<string>;

  constructor(recordedRequests: readonly HttpMessage[]) {
    this.#recordedNames = new Set(recordedRequests.flatMap((request) => [...sentCookiesOf(request).keys()]));
  }

  /**
   * Returns the value of the Cookie header, which may be empty.
   *
   * @param translate Gets the value of a cookie that no reply has set, and that a script may have taken from a reply.
   */
  headerFor(recorded: HttpMessage, translate: (value: string) => string): string {
    const cookies = [...sentCookiesOf(recorded)].map(([name, value]) => [
      name,
      this.#counterparts.get(`${name}=${value}`) ?? translate(value),
    ]);
    return [...cookies, ...this.#unrecorded]
      .filter(([, value]) => value !== '')
      .map((cookie) => cookie.join('='))
      .join('; ');
  }

  /** If only the replay sets a cookie, it replaces the one that the browser had before the recording began. */
  learn(recordedRequest: HttpMessage, recordedResponse: HttpMessage, response: HttpMessage): void {
    const recorded = new Map([...sentCookiesOf(recordedRequest), ...setCookiesOf(recordedResponse)]);
    for (const [name, value] of setCookiesOf(response)) {
      if (!this.#recordedNames.has(name)) this.#unrecorded.set(name, value);
      else if (recorded.has(name)) this.#counterparts.set(`${name}=${recorded.get(name)}`, value);
    }
  }
}
