/** Recognizes the credentials that an application issues in fields with plain names, such as `sha1` or `value`. */

import type { Reply } from '../../application/http/http-messages.ts';
import { uuidPattern } from '../../application/values/ids.ts';
import { isCredentialName } from '../../harness/secrets/credential-names.ts';
import { valuesOfBody } from '../model/values.ts';
import { isWords } from '../serial/generated-values.ts';
import type { TestRequest } from './test-requests.ts';

const issuingRequest = /token|keys?\b|secret|session|log_?in|sign[-_]?in|auth(?!ors?\b)/i;

/** The ids of rows are often opaque too. That of a session may be its credential. */
const rowIdPath = /(?<![sS]ession_?)(?:[._]id|Id|ID)s?(?:\.\d+)?$/;

/** A UUID is more often the id of a row, which a finding should show. */
const isOpaque = (value: string): boolean =>
  /^[\w+/=.:*-]{20,}$/.test(value) &&
  !/^\/|^\d{4}-\d\d-|:\/\//.test(value) &&
  !uuidPattern.test(value) &&
  !isWords(value);

/** Whether a path of `valuesOf` is that of a cookie or a header with which a client authenticates. */
const carriesCredential = (path: string): boolean =>
  path.startsWith('request cookie ') || isCredentialName(/^request header (.*)/.exec(path)?.[1] ?? '');

/**
 * Returns the values in the fields of a reply from which the test has taken a credential. If the request's name suggests that
 * it issues credentials, all opaque values except ids count.
 */
export function credentialsIn({ body }: Reply, name: string, requests: readonly TestRequest[]): readonly string[] {
  const valuesIn = (some: readonly TestRequest[]): readonly (readonly [string, string])[] =>
    some.flatMap(({ values }) => Object.entries(values));
  const sent = new Set(valuesIn(requests).flatMap(([path, value]) => (carriesCredential(path) ? value : [])));
  const recorded = valuesIn(requests.filter((request) => request.name === name));
  const paths = new Set(recorded.flatMap(([path, value]) => (sent.has(value) ? path : [])));
  return Object.entries(valuesOfBody(body ?? null))
    .filter(
      ([path, value]) => paths.has(path) || (issuingRequest.test(name) && isOpaque(value) && !rowIdPath.test(path)),
    )
    .map(([, value]) => value);
}
