/** HTTP requests, written as `METHOD PATH BODY` or as a curl line. They always go to the chosen node, whatever host a URL names. */
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { HttpClient, type HttpRequest } from '../../../../harness/systems/http-client.ts';
import { fill, forJson, forUrl, type Scope } from '../placeholders.ts';
import { formType, type HttpTemplate, isCurlLine, parseCurl } from './curl.ts';
import { type Reply, replyLengthMax, type Transport } from './transport.ts';

const jsonStart = /^\s*(?:[["]|\{\s*["}])/;
const formStart = /^[\w.{}-]+=/;

function parseLine(line: string): HttpTemplate {
  if (isCurlLine(line)) return parseCurl(line);
  const [, method, url, body] = /^([A-Z]+) +(\S*\/\S*)(?:\s+(.+))?$/s.exec(line.trim()) ?? [];
  if (method === undefined || url === undefined)
    throw SpecError.invalidValue(
      'expected a curl line, or a method, a path, and any body, as in "PUT /kv/{key} {value}"',
    );
  if (body === undefined) return { method, url, headers: {}, body };
  const type = jsonStart.test(body) ? 'application/json' : formStart.test(body) ? formType : 'text/plain';
  return { method, url, headers: { 'content-type': type }, body };
}

function splitUrl(url: string): { readonly port: string | undefined; readonly path: string } {
  if (url.startsWith('https:'))
    throw SpecError.unsupported(
      'the HTTP client has no TLS: start the nodes without it, or run curl itself with "client: command PORT" and {ip}:{port} in its URL',
    );
  const [, host = '', path = ''] = /^(?:http:\/\/)?([^/?]*)(.*)$/s.exec(url) ?? [];
  return { port: /:([^:\]]+)$/.exec(host)?.[1], path: path.startsWith('/') ? path : `/${path}` };
}

/** Returns the port in the URL of a curl line, if it has one. */
export const portInCurlLine = (line: string): string | undefined =>
  isCurlLine(line) ? splitUrl(parseCurl(line).url).port : undefined;

function requestOf({ method, url, headers, body }: HttpTemplate, scope: Scope): HttpRequest {
  const escapeBody = jsonStart.test(body ?? '') ? forJson : formStart.test(body ?? '') ? forUrl : undefined;
  const filledHeaders = Object.entries(headers).map(([name, value]) => [name, fill(value, scope)]);
  return {
    method,
    path: fill(splitUrl(url).path, scope, forUrl).replace(/[^!-~]+/g, encodeURIComponent),
    headers: { accept: '*/*', ...Object.fromEntries(filledHeaders) },
    body: body && fill(body, scope, escapeBody),
    replyLengthMax,
  };
}

/** @param clientPorts the ports in a URL that mean the chosen node's client port. Any other is a further port of that node. */
export function httpTransport(clientPorts: readonly number[]): Transport {
  const templates = new Map<string, HttpTemplate>();
  const templateOf = (line: string): HttpTemplate => getOrInsert(templates, line, () => parseLine(line));
  return {
    check: (line, scope) => void requestOf(templateOf(line), scope),
    open(endpoint) {
      const clients = new Map<number, HttpClient>();
      const clientFor = (port: number): HttpClient =>
        port === 0 || clientPorts.includes(port)
          ? new HttpClient(endpoint)
          : new HttpClient({ host: endpoint.inside ?? endpoint.host, ports: { [port]: port } }, port);
      return {
        async send(line, scope, signal) {
          const template = templateOf(line);
          const port = Number(fill(splitUrl(template.url).port ?? '0', scope));
          const client = getOrInsert(clients, port, () => clientFor(port));
          const { status, text } = await client.exchange(requestOf(template, scope), signal);
          return {
            status: `HTTP ${status}`,
            kind: kindOf(status),
            text,
            ...(status === 202 && { isAcceptance: true }),
          };
        },
        close() {
          for (const client of clients.values()) client.close();
        },
      };
    },
  };
}

const kindOf = (status: number): Reply['kind'] => (status < 300 ? 'success' : status === 404 ? 'not-found' : 'error');
