/** Validates a target's `webhooks`, `notifications`, and `cron`, and names the nodes of cron commands. */

import { asJson, checkFieldNames, checkName, type DefinitionError } from '../diagnostics/definition-checks.ts';
import type { ServerDefinition } from './server-definition.ts';

const routePattern = /^(?:[A-Z]+ )?\/[^\s?#]*$/;
const callPattern = /^(?:[A-Z]+ )?([a-z\d.-]+)(?:\/[^\s?#]*)?$/;

const isRecord = (value: unknown): boolean => typeof value === 'object' && value !== null && !Array.isArray(value);

const isCommand = (value: unknown): boolean =>
  Array.isArray(value) && value.length > 0 && value.every((word) => typeof word === 'string');

/** Returns the node on which one copy of a cron command runs, such as `sweep1`. */
export const cronNodeOf = (name: string, copy: 0 | 1): string => `${name}${copy + 1}`;

export function checkWebhooks({ webhooks = [] }: ServerDefinition, invalid: DefinitionError): void {
  const expected = "a route without a query, such as 'POST /webhooks/stripe' or '/hooks/*'";
  if (!Array.isArray(webhooks)) throw invalid(`has invalid webhooks: expected an array, got ${asJson(webhooks)}`);
  for (const route of webhooks) {
    if (typeof route !== 'string' || !routePattern.test(route))
      throw invalid(`has an invalid entry in webhooks: expected ${expected}, got ${asJson(route)}`);
  }
}

export function checkNotifications(system: ServerDefinition, invalid: DefinitionError): void {
  const { notifications = [], standIns } = system;
  const expected = "a host without a scheme, such as 'api.example.com' or 'POST api.example.com/v1/messages'";
  if (!Array.isArray(notifications))
    throw invalid(`has invalid notifications: expected an array, got ${asJson(notifications)}`);
  for (const call of notifications) {
    const host = typeof call === 'string' ? callPattern.exec(call)?.[1] : undefined;
    if (host === undefined)
      throw invalid(`has an invalid entry in notifications: expected ${expected}, got ${asJson(call)}`);
    if (!Object.hasOwn(standIns ?? {}, host))
      throw invalid(`names ${host} in notifications, but has no stand-in for it: add one to standIns`);
  }
}

/** @param roles All roles, including those of databases and stand-ins. */
export function checkCron(system: ServerDefinition, roles: readonly string[], invalid: DefinitionError): void {
  const { cron = {}, databases = {} } = system;
  const example = "{ command: ['node', 'sweep.js'] }";
  if (!isRecord(cron))
    throw invalid(`has an invalid cron field: expected an object such as { sweep: ${example} }, got ${asJson(cron)}`);
  const nodePrefixes = roles.length === 0 ? ['n'] : roles;
  for (const [name, entry] of Object.entries(cron)) {
    checkName('cron command', name);
    if (isRecord(entry))
      checkFieldNames(`the cron command ${name}`, entry, { command: true, role: true, single: true });
    if (!isCommand(entry?.command))
      throw invalid(`has an invalid cron command ${name}: expected an object such as ${example}, got ${asJson(entry)}`);
    const { role, single = false } = entry;
    if (nodePrefixes.includes(name.replace(/\d+$/, '')))
      throw invalid(`has a cron command ${name} that is named like its nodes: rename the command`);
    if (role !== undefined && (!roles.includes(role) || Object.hasOwn(databases, role)))
      throw invalid(`gives the cron command ${name} the role ${asJson(role)}, which is not one of its own roles`);
    if (typeof single !== 'boolean')
      throw invalid(`must set single to true or false in the cron command ${name}, got ${asJson(single)}`);
  }
}
