/** Replays the recording of `--har` as a source of requests. */

import type { HttpRequest, HttpResponse } from '../../../application/http/http-messages.ts';
import { Application, decompressed } from '../../../runtime/user-tests/application.ts';
import { endpointAt } from '../../../runtime/user-tests/test-urls.ts';
import { HarReplay } from '../../model/har/har-replay.ts';
import type { HarSource } from '../../model/request-source.ts';
import { type HarFile, loadHar } from './har-file.ts';
import type { Sender } from './sender.ts';

let loaded: HarFile | undefined;

/** Reads the file once in each thread. A simulation cannot read it, so the simulator calls this before it begins. */
export function recordingOf({ file, digest }: HarSource): HarFile {
  if (loaded?.digest !== digest) loaded = loadHar(file, digest);
  return loaded;
}

export const replayHar: Sender<'har'> = (source, { system, nodes, urls, stopped, gaps }) => {
  const application = new Application(system, nodes);
  // Like a browser, this leaves out port 80, so that Origin agrees with Host.
  const originOf = (role: string): string => new URL(urls.get(role) ?? [...urls.values()][0]!).origin;
  // Every request goes to the proxy, whatever its recorded URL was.
  const send = async (request: HttpRequest): Promise<HttpResponse | undefined> => {
    const response = await application.send(request, endpointAt(originOf(request.role), request.port));
    return response && decompressed(response);
  };
  return new HarReplay(recordingOf(source), source, { originOf, send, stopped }).run(gaps);
};
