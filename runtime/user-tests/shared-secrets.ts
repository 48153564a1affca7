/** Gives a test command the secrets of the application, because a test may sign a token with its key, or log in with its password. */

import type { StartClient } from '../os/start-client.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** Other variables stay with the application, because a port, an address, or a mode would change what the test does. */
const secretName = /SECRET|PASSW(?:OR)?D|(?:^|_)(?:(?:API)?KEYS?|TOKEN|SALT|PEPPER|PASS(?:PHRASE)?)(?:_|$)/i;

/**
 * @param application The variables of the application's plan.
 * @param inherited The variables that the command inherits, which take precedence.
 */
export function withSharedSecrets(start: StartClient, application: Environment, inherited: Environment): StartClient {
  const secrets: Record<string, string> = {};
  for (const [name, value] of Object.entries(application)) {
    if (value !== undefined && secretName.test(name) && inherited[name] === undefined) secrets[name] = value;
  }
  return (command, events, variables) => start(command, events, { ...secrets, ...variables });
}
