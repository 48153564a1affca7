/**
 * A read-only HTTP server for browsing a store from the local machine. It rejects requests with any other Host header,
 * to prevent DNS rebinding, and never serves a file outside the store.
 */

import { createReadStream } from 'node:fs';
import { readdir, readFile, realpath, stat } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { join, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { displayText } from '../../history/display.ts';
import { readHistory } from '../../history/read.ts';
import { withHeadline } from '../explain/headline.ts';
import { renderHtml } from '../html/html.ts';
import type { Markup } from '../html/markup.ts';
import { readNodeLogs } from '../html/node-logs.ts';
import { asServed, builtAssets, renderServedPage } from '../html/page.ts';
import type { OpenSearch } from '../store/opened-search.ts';
import { readRun } from '../store/recorded-run.ts';
import { type StoredRunSummary, StoredRuns } from '../store/stored-runs.ts';
import { loadSteps } from '../store/stored-steps.ts';
import { FollowedRun } from './followed-run.ts';
import { RunQueries } from './history-parts.ts';
import { renderPlayground, whyNotPlayable } from './playground-page.ts';
import { comparePage, filesPage, messagePage, progressPage, runsPage, runUrl, testPage } from './runs-pages.ts';

const htmlType = 'text/html; charset=utf-8';
const jsonType = 'application/json; charset=utf-8';

/** Content types by file extension. Files with other extensions are not served. */
const contentTypes: readonly (readonly [ending: string, type: string])[] = [
  ['.html', htmlType],
  ['.json', jsonType],
  ['.jsonl', 'text/plain; charset=utf-8'],
  ['.jsonl.gz', 'application/gzip'],
  ['.xml', 'text/xml; charset=utf-8'],
  ['.yaml', 'text/plain; charset=utf-8'],
  ['.log', 'text/plain; charset=utf-8'],
];

const typeOf = (name: string): string | undefined => contentTypes.find(([extension]) => name.endsWith(extension))?.[1];

const common = {
  'X-Content-Type-Options': 'nosniff',
  'Referrer-Policy': 'no-referrer',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cache-Control': 'no-store',
} as const;

/** A report's own policy is in a meta tag, where `frame-ancestors` has no effect. */
const noFramingPolicy = "frame-ancestors 'none'";

/** An HTTP error with a message for the user. */
class HttpError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

const notFound = (what: string): HttpError => new HttpError(404, `There is no ${what} in this store.`);

/** Creates the server. The caller must listen on 127.0.0.1 only. */
export function createStoreServer(store: string, openSearch: OpenSearch): Server {
  const pages = new StorePages(store, openSearch);
  return createServer((request, response) => {
    pages.handle(request, response).catch((error: unknown) => {
      if (response.headersSent) {
        response.destroy();
        return;
      }
      const text = error instanceof Error ? error.message : String(error);
      const [status, message] = error instanceof HttpError ? [error.status, text] : [500, `Internal error: ${text}`];
      pages.send(response, status, 'Cannot show this page', messagePage(message));
    });
  });
}

class StorePages {
  readonly #store: string;
  readonly #openSearch: OpenSearch;
  readonly #runs: StoredRuns;
  readonly #followed = new Map<string, FollowedRun>();
  readonly #queries = new RunQueries();
  readonly #style = builtAssets().style;

  constructor(store: string, openSearch: OpenSearch) {
    this.#openSearch = openSearch;
    this.#store = store;
    this.#runs = new StoredRuns(store, openSearch);
  }

  send(response: ServerResponse, status: number, title: string, body: Markup, isLive = false): void {
    const { html, policy } = renderServedPage({ title: displayText(title), body, isLive }, this.#style);
    sendHtml(response, html, status, policy);
  }

  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { port } = request.socket.address() as { port: number };
    const host = request.headers.host?.toLowerCase();
    if (host !== `127.0.0.1:${port}` && host !== `localhost:${port}`) {
      throw new HttpError(403, `This server accepts requests only for http://127.0.0.1:${port}/.`);
    }
    if (request.method !== 'GET' && request.method !== 'HEAD') throw new HttpError(405, 'This server is read-only.');
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://store');
    const [kind = '', ...parts] = decodeSegments(pathname);
    if (pathname === '/favicon.ico') {
      response.writeHead(204, common).end();
      return;
    }
    const name = parts.slice(0, 2).join('/');
    if (kind === '' && parts.length === 0) {
      const params = (field: string): string => searchParams.get(field) ?? '';
      const filter = {
        words: params('words'),
        state: params('state'),
        target: params('target'),
        workload: params('workload'),
        page: Number(params('page')) || 1,
      };
      this.send(response, 200, 'Runs', runsPage(await this.#runs.list(), filter));
    } else if (kind === 'tests' && parts.length === 1) {
      const chosen = searchParams.get('target');
      const runs = (await this.#runs.list()).filter(
        ({ series, target }) => series === parts[0] && target === (chosen ?? target),
      );
      if (runs.length === 0) throw notFound('such test');
      this.send(response, 200, parts[0]!, testPage(parts[0]!, runs));
    } else if (kind === 'compare' && parts.length === 0) await this.#compare(searchParams.getAll('run'), response);
    else if (kind === 'progress' && parts.length === 2) await this.#progress(name, response);
    else if (kind === 'runs' && parts.length >= 2) await this.#file(name, parts.slice(2), searchParams, response);
    else throw notFound('such page');
  }

  async #compare(names: readonly string[], response: ServerResponse): Promise<void> {
    if (names.length !== 2)
      throw new HttpError(400, `Select exactly two runs to compare. You selected ${names.length}.`);
    const both = await Promise.all(
      names.map(async (name) => {
        const { summary, folder } = await this.#find(name);
        if (summary.measures) throw new HttpError(400, 'A search cannot be compared.');
        const { results, spec } = readRun(folder);
        if (results === undefined) throw new HttpError(400, 'A run without a verdict cannot be compared.');
        return { summary, results, spec };
      }),
    );
    this.send(response, 200, 'Compare runs', comparePage(both[0]!, both[1]!));
  }

  async #progress(name: string, response: ServerResponse): Promise<void> {
    const { summary, folder } = await this.#find(name);
    if (summary.state !== 'running' && summary.state !== 'ended') {
      this.#followed.delete(name);
      response.writeHead(302, { ...common, Location: runUrl(summary) }).end();
      return;
    }
    const { spec } = readRun(folder);
    const followed = this.#followed.get(name) ?? new FollowedRun(folder, spec);
    this.#followed.set(name, followed);
    const body = progressPage(summary, spec, await followed.snapshot());
    this.send(response, 200, summary.target, body, summary.state === 'running');
  }

  /** Serves a file of a run. If the run has no index.html, the report is rendered on demand. */
  async #file(
    name: string,
    pathParts: readonly string[],
    params: URLSearchParams,
    response: ServerResponse,
  ): Promise<void> {
    const { summary, folder } = await this.#find(name);
    const segments = pathParts.filter((part) => part !== '');
    if (segments.length === 0) {
      const files = (await readdir(folder, { recursive: true })).filter((file) => typeOf(file) !== undefined).sort();
      this.send(response, 200, 'Files', filesPage(summary, files));
      return;
    }
    const file = segments.join('/');
    const queryResult = await this.#queries.answer(folder, file, params, () => !response.destroyed);
    if (queryResult !== undefined) {
      const type = typeof queryResult === 'string' ? jsonType : 'application/octet-stream';
      response.writeHead(200, { ...common, 'Content-Type': type }).end(queryResult);
      return;
    }
    if (file === 'playground.html') {
      if (summary.measures) throw new HttpError(400, 'A search cannot be opened in the playground.');
      sendHtml(response, playgroundOf(folder));
      return;
    }
    const path = await this.#resolveWithin(folder, ...segments);
    if (file === 'index.html') {
      sendHtml(
        response,
        asServed(path === undefined ? await reportOf(folder, this.#openSearch) : await readFile(path, 'utf8')),
      );
      return;
    }
    const type = typeOf(file);
    if (path === undefined || type === undefined || !(await stat(path)).isFile()) throw notFound('such file');
    response.writeHead(200, { ...common, 'Content-Type': type, 'Content-Security-Policy': noFramingPolicy });
    // `pipeline` also closes the file if the client disconnects early.
    await pipeline(createReadStream(path), response).catch(() => response.destroy());
  }

  async #find(name: string): Promise<{ readonly summary: StoredRunSummary; readonly folder: string }> {
    const parts = name.split('/');
    const folder = parts.length === 2 ? await this.#resolveWithin(this.#store, ...parts) : undefined;
    const summary = folder === undefined ? undefined : await this.#runs.get(name);
    if (folder === undefined || summary === undefined) throw notFound('such run');
    return { summary, folder };
  }

  /** Resolves a path and its symlinks. Returns undefined if it does not exist or lies outside `folder` or the store. */
  async #resolveWithin(folder: string, ...parts: readonly string[]): Promise<string | undefined> {
    if (parts.some((part) => part === '' || part === '.' || part === '..' || /[/\\\0]/.test(part))) return undefined;
    const path = await realpath(join(folder, ...parts)).catch(() => undefined);
    const roots = [await realpath(folder), await realpath(this.#store)];
    return roots.every((root) => path?.startsWith(root + sep)) ? path : undefined;
  }
}

/** Sends a page. Without `policy`, the page must carry its own in a meta tag. */
function sendHtml(response: ServerResponse, html: string, status = 200, policy = noFramingPolicy): void {
  response.writeHead(status, { ...common, 'Content-Type': htmlType, 'Content-Security-Policy': policy }).end(html);
}

async function reportOf(folder: string, openSearch: OpenSearch): Promise<string> {
  const search = await openSearch(folder);
  if (search !== undefined) return search.renderPage({ source: true });
  const run = readRun(folder);
  const { results, spec, historyPath, messages } = run;
  if (results === undefined) throw notFound('report for this unfinished run');
  const history = await readHistory(historyPath);
  const recorded = { messages, search: run.search, logs: readNodeLogs(folder), ...(await loadSteps(folder)) };
  return renderHtml({ results: withHeadline(results, history), spec, history, ...recorded });
}

function playgroundOf(folder: string): string {
  const { spec, results } = readRun(folder);
  const customCodeReason = 'it uses custom code, so open it with the ftest playground command instead';
  const reason = spec.config === undefined ? whyNotPlayable(spec) : customCodeReason;
  if (reason !== undefined) throw new HttpError(400, `This run cannot be opened in the playground: ${reason}.`);
  return renderPlayground({ spec, sha256: results?.history.sha256 });
}

/** Splits a path before decoding its segments, so that an encoded slash cannot add a segment. */
function decodeSegments(pathname: string): string[] {
  try {
    return pathname.slice(1).split('/').map(decodeURIComponent);
  } catch {
    throw notFound('such page');
  }
}
