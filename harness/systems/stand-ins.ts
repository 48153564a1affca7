/** Stand-ins replace the outside services of an application. Each is a role of one node, which the simulator serves itself. */

import { SpecError } from '../diagnostics/bad-input.ts';
import { asJson } from '../diagnostics/definition-checks.ts';
import type { SystemOperation } from './server-definition.ts';

/** A function that answers the HTTP and HTTPS requests to a host, or `smtp` for an inbox. */
export type StandIn = ((request: Request) => Response | Promise<Response>) | 'smtp';

/** A request that the function of a stand-in has answered. */
export interface StandInCall {
  /** The HTTP method. */
  readonly method: string;
  /** The path, with its query. */
  readonly path: string;
  /** The headers, with names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** The parsed JSON, the fields of a URL-encoded form, or else the text. */
  // biome-ignore lint/suspicious/noExplicitAny: the fields depend on the service.
  readonly body: any;
  /** The status of the response. */
  readonly status: number;
}

/** A message that an inbox has accepted. */
export interface Mail {
  /** The sender's address in the envelope. */
  readonly from: string;
  /** The addresses of all recipients, including blind copies. */
  readonly to: readonly string[];
  /** The decoded subject. */
  readonly subject: string;
  /** The plain text, or an empty string. */
  readonly text: string;
  /** The HTML, or an empty string. */
  readonly html: string;
}

/** The state of a stand-in during one run. @internal */
export interface StandInState {
  readonly host: string;
  readonly calls: StandInCall[];
  /** The start of the headers and the body with which each call was answered. */
  readonly responses: Map<StandInCall, string>;
  readonly mail: Mail[];
  /** The status with which it refuses all requests, while that fault is active. */
  refusal?: number | undefined;
}

interface HasStandIns {
  readonly standIns?: Readonly<Record<string, StandIn>>;
}

export const standInPorts = { http: [80, 443], smtp: [25, 465, 587, 1025, 2525] } as const;

/** The ports on which a client starts with TLS. */
export const implicitTlsPorts: readonly unknown[] = [443, 465];

export const protocolOf = (standIn: StandIn): keyof typeof standInPorts => (standIn === 'smtp' ? 'smtp' : 'http');

/** Returns a name such as `api-stripe-com`. A role must start and end with a letter. */
export const roleOfHost = (host: string): string =>
  host
    .replaceAll('.', '-')
    .replace(/^(?=\d)/, 'host-')
    .replace(/(?<=\d)$/, '-host');

/** Returns the host for which a node stands in, if any. */
export const hostOfNode = ({ standIns = {} }: HasStandIns, id: string): string | undefined =>
  Object.keys(standIns).find((host) => `${roleOfHost(host)}1` === id);

const hostName = /^(?![\d.]+$|(?:.*\.)?localhost$)[a-z\d](?:[a-z\d.-]{0,251}[a-z\d])?$/;

export function checkStandIns(target: string, standIns: unknown): void {
  const invalid = (problem: string): SpecError => SpecError.invalidDefinition(`the target ${target} ${problem}`);
  if (typeof standIns !== 'object' || standIns === null || Array.isArray(standIns))
    throw invalid(`has invalid standIns: expected an object such as { ${entryFor('api.stripe.com')} }`);
  for (const [host, standIn] of Object.entries(standIns)) {
    if (!hostName.test(host))
      throw invalid(
        `has a stand-in for ${asJson(host)}: expected a host name in lower case other than localhost, without a scheme or a port`,
      );
    if (standIn !== 'smtp' && typeof standIn !== 'function')
      throw invalid(`has an invalid stand-in for ${host}: expected a function or "smtp", got ${asJson(standIn)}`);
  }
}

const entryFor = (host: string): string =>
  `'${host}': ${/smtp|^mail(?:\.|hog|pit|catcher|$)/.test(host) ? "'smtp'" : '(request) => Response.json({})'}`;

/** Returns a phrase with the line that declares a host, or undefined if that is not a name. */
export const standInAdvice = (host: string): string | undefined =>
  hostName.test(host) ? `add standIns: { ${entryFor(host)} } to the target` : undefined;

/** On another kind of node, such an operation applies to all stand-ins, because a nemesis chooses among all nodes. */
export const refusalOperations: readonly SystemOperation[] = [429, 503].map((status) => ({
  name: `answer-${status}`,
  summary: `A stand-in refuses requests with the status ${status}, or mail with a temporary error.`,
  run(endpoint, _signal, endpoints) {
    for (const { standIn } of endpoint.standIn ? [endpoint] : endpoints) if (standIn) standIn.refusal = status;
  },
}));
