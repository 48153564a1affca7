/** Validates the request lines before any node starts. */
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { type DataKey, dataPlaceholders, dataRequest } from './data-requests.ts';
import { clusterKeys } from './keys.ts';
import { hasPlaceholder } from './placeholders.ts';
import { isSql } from './promises.ts';
import type { Request } from './requests.ts';
import { Requests } from './requests.ts';
import { formingKeys, splitExpectation } from './set-up/form-cluster.ts';
import { newReader } from './set-up/set-up.ts';
import type { ClientSettings, NodeSettings } from './settings.ts';
import type { Key, Source } from './source.ts';

/** The line without which each line is useless. */
const counterparts: Readonly<Record<DataKey, DataKey>> = {
  write: 'read',
  read: 'write',
  cas: 'write',
  delete: 'write',
  enqueue: 'dequeue',
  dequeue: 'enqueue',
};

/** The address is reserved for documentation (RFC 5737). */
const sample: Endpoint = { node: 'n1', host: '192.0.2.1', ports: { 1: 1 }, address: '192.0.2.1:1' };

/** Throws a SpecError that names the line. */
export function checkRequests(settings: ClientSettings & Partial<NodeSettings>, source: Source): void {
  const { roles = {}, options, tuning, operations = {}, leader } = settings;
  const others = Object.keys(roles).map((role) => ({ ...sample, node: `${role}1`, role }));
  const values = Object.fromEntries(Object.keys({ ...options, ...tuning }).map((name) => [name, '1']));
  const requests = new Requests({ settings, source }, [sample], others, values);
  checkDataLines(requests);
  newReader(requests);
  const check = (name: Key, text: string): void =>
    requests.check({ name, line: source.at(name, () => splitExpectation(text)).line });
  for (const name of formingKeys) for (const text of [settings[name] ?? []].flat()) check(name, text);
  for (const line of Object.values(operations)) requests.check({ name: 'operations', line });
  if (leader === undefined) return;
  check('leader', leader);
  if (splitExpectation(leader).expected === undefined)
    source.refuse('leader', `append " => " and text that only the leader's reply has`);
}

function checkDataLines(requests: Requests): void {
  const { settings, source, kind } = requests;
  const demand = (name: DataKey): void => {
    if (settings[name] === undefined) source.refuse(name, `add ${clusterKeys[name][1].replaceAll('`', '')}`);
  };
  const names = (Object.keys(dataPlaceholders) as DataKey[]).filter((name) => settings[name] !== undefined);
  if (names.length === 0 && !isSql(kind)) demand('write');
  for (const name of names) {
    demand(counterparts[name]);
    const needed: readonly string[] = dataPlaceholders[name];
    requests.check(sampleRequest(settings, name));
    const absent = needed.find((each) => !hasPlaceholder(settings[name]!, each));
    if (absent !== undefined) source.refuse(name, `put {${absent}} where the request has its ${absent}`);
  }
}

/** Throws a SpecError if a command would be the same for every node, and so would reach only one of those that the history names. */
export function checkAddresses(requests: Requests): void {
  const { settings, source, endpoints } = requests;
  const [first, second] = endpoints;
  if (first === undefined || second === undefined) return;
  for (const name of Object.keys(dataPlaceholders) as DataKey[]) {
    if (settings[name] === undefined) continue;
    const request = sampleRequest(settings, name);
    if (requests.isCommand(request) && requests.describe(request, first) === requests.describe(request, second))
      source.refuse(name, 'this command is the same for every node: put {ip}:{port} where it has the address');
  }
}

const sampleRequest = (settings: ClientSettings, name: DataKey): Request =>
  dataRequest(settings, name, Object.fromEntries(dataPlaceholders[name].map((each) => [each, 1])));
