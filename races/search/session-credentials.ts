/** Follows the random values in each reply of a test to the later request that authenticates itself with them. */

import { createHash } from 'node:crypto';
import type { IssuedCredential, IssuingRequest } from '../serial/allowances/sessions.ts';
import type { TestRequest } from './test-requests.ts';

/** The user's next request is looked for among this many. */
const followersMax = 20;

/** The headers that HTTP defines for credentials. */
const credentialHeader = /^(?:authorization|cookie)$/i;

const presents = ({ request }: TestRequest, value: string): boolean =>
  request.headers.some(([name, text]) => credentialHeader.test(name) && text.includes(value));

/** A reply may only renew the request's own cookie, which a row then stores as its owner. */
function credentialsOf(request: TestRequest, followers: readonly TestRequest[]): readonly IssuedCredential[] {
  return Object.entries(request.values).flatMap(([path, value]) => {
    if (!path.startsWith('reply') || presents(request, value)) return [];
    const next = followers.find((each) => presents(each, value));
    if (next === undefined && !path.startsWith('reply cookie')) return [];
    const hash = createHash('sha256').update(value).digest();
    return {
      spellings: [value, hash.toString('hex'), hash.toString('base64url')],
      firstReads: next?.statements.find(({ reads }) => reads.length > 0)?.reads ?? [],
    };
  });
}

export const withCredentials = (requests: readonly TestRequest[]): readonly IssuingRequest[] =>
  requests.map((request, index) => ({
    ...request,
    credentials: credentialsOf(request, requests.slice(index + 1, index + 1 + followersMax)),
  }));
