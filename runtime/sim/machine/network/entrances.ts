/**
 * Lets a harvest's server reach its databases as its suite did: at any address, with any login, and with TLS. The application's own
 * settings then need not be the target's.
 */

import { protocolOfUrl } from '../../../../harness/systems/databases.ts';
import { chooseLogin, loginOfUrl } from '../../../../races/harvest/logins/login-choice.ts';
import { type LoginRewriter, loginRewriters } from '../../../../races/harvest/logins/login-rewriters.ts';
import type { SuiteDatabase } from '../../../../races/model/harvest/suite-server.ts';
import type { Machine } from '../incarnation.ts';

export class DatabaseEntrance {
  /** The port at which the database really listens. */
  readonly port: number;
  /** The ids of the machines that have connected. */
  readonly clients = new Set<string>();
  readonly #url: string;
  readonly #ofSuite: SuiteDatabase;

  /** @param url The target's URL for the database. */
  constructor(url: string, ofSuite: SuiteDatabase) {
    this.port = Number(new URL(url).port);
    this.#url = url;
    this.#ofSuite = ofSuite;
  }

  answersAt(port: number | string): boolean {
    return port === this.port || this.#ofSuite.ports.includes(port as number);
  }

  /** Notes a new connection, and returns the rewriter of its login. */
  admit(client: Machine, hasOwnAddress: boolean): LoginRewriter {
    this.clients.add(client.id);
    const url = this.#url;
    return loginRewriters[protocolOfUrl(url)!]({
      url,
      choose: (named) => chooseLogin(named, loginOfUrl(url), this.#ofSuite.accounts, hasOwnAddress),
    });
  }
}

/** The machines that have an entrance. */
export const harvestedDatabasesOf = (): Machine[] => [];
