/** Decides as whom, and to which database, a server or a migration logs in. Its own settings need not be the target's. */

import type { Accounts } from '../../model/harvest/suite-server.ts';

export interface Login {
  readonly user: string;
  /** Empty if the client names none. */
  readonly database: string;
}

export function loginOfUrl(url: string): Login {
  const { username, pathname } = new URL(url);
  return { user: decodeURIComponent(username), database: decodeURIComponent(pathname.slice(1)) };
}

/**
 * Replaces the names that do not exist with the target's.
 *
 * @param hasOwnAddress Whether the client has connected to an address that the target did not give it. It then means its only database,
 *   even if a step such as `db:create` has created one with that name.
 */
export const chooseLogin = (named: Login, ofTarget: Login, accounts: Accounts, hasOwnAddress: boolean): Login => ({
  user: accounts.users.includes(named.user) ? named.user : ofTarget.user,
  database:
    named.database === '' || (accounts.databases.includes(named.database) && !hasOwnAddress)
      ? named.database
      : ofTarget.database,
});
