/**
 * Lets a harvest's server reach its databases as its suite did: at any address, with any login, and with TLS. The application's own
 * settings then need not be the target's.
 */

import { protocolOfUrl } from '../../../harness/systems/databases.ts';
import type { Machine } from '../../../runtime/sim/machine/incarnation.ts';
import type { DatabaseEntrance, LoginRewriter } from '../../../runtime/sim/machine/network/entrances.ts';
import type { SuiteDatabase } from '../../model/harvest/suite-server.ts';
import { chooseLogin, loginOfUrl } from '../logins/login-choice.ts';
import { loginRewriters } from '../logins/login-rewriters.ts';

export class SuiteEntrance implements DatabaseEntrance {
  readonly port: number;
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

  admit(client: Machine, hasOwnAddress: boolean): LoginRewriter {
    this.clients.add(client.id);
    const url = this.#url;
    return loginRewriters[protocolOfUrl(url)!]({
      url,
      choose: (named) => chooseLogin(named, loginOfUrl(url), this.#ofSuite.accounts, hasOwnAddress),
    });
  }
}
