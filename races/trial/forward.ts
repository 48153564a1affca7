/** Sends a request of the test, without letting a stream or a long poll block the requests after it. */

import type { HttpRequest, HttpResponse } from '../../application/http/http-messages.ts';
import type { Application } from '../../runtime/user-tests/application.ts';
import type { TestClient } from '../../runtime/user-tests/test-client.ts';

/** A request without a reply for this long is a long poll if the test does not wait for it. */
const patienceMs = { ofReads: 1000, ofOthers: 3000 };

/** Resolves with `open` for a stream or a long poll, and then responds to the test itself. Otherwise the caller must. */
export async function forward(
  request: HttpRequest,
  client: TestClient,
  application: Application,
): Promise<HttpResponse | undefined | 'open'> {
  const ended = new AbortController();
  const sent = application.send(request, undefined, ended.signal, client);
  let timer: NodeJS.Timeout | undefined;
  const overdue = new Promise((resolve) => {
    timer = setTimeout(resolve, request.method === 'GET' ? patienceMs.ofReads : patienceMs.ofOthers);
  });
  const leftOpen = Promise.all([Promise.race([overdue, client.streaming]), client.movedOn]);
  const result = await Promise.race([sent, leftOpen.then(() => 'open' as const)]);
  clearTimeout(timer);
  if (result !== 'open') return result;
  if (client.abandoned.aborted) ended.abort();
  client.abandoned.addEventListener('abort', () => ended.abort());
  void sent.then((response) => client.respond(response));
  return result;
}
