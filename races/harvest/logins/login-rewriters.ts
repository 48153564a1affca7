/**
 * Rewrites the start of a simulated server's connection to a database, so that the database accepts the server's own settings.
 * Clients and databases send each message of a login in one write. Any other bytes pass unchanged.
 */

import type { DatabaseProtocol } from '../../../harness/recording/database-protocol.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { isMysqlGreeting, payloadEndIn } from '../../../runtime/protocols/mysql/packets.ts';
import type { LoginRewriter } from '../../../runtime/sim/machine/network/entrances.ts';
import type { Login } from './login-choice.ts';
import {
  type Challenge,
  cachingMethod,
  encodeLogin,
  nativeMethod,
  packetOf,
  proofOf,
  readGreeting,
  readLogin,
  readMethodSwitch,
  replies,
} from './mysql-handshake.ts';
import { loginIn, withLogin } from './postgres-startup.ts';
import { asDefaultUser, encodeCommand, mayLogIn } from './redis-login.ts';

export interface RewriterSetting {
  /** The target's URL for the database. */
  readonly url: string;
  choose(named: Login): Login;
}

const areEqual = (first: Login, second: Login): boolean =>
  first.user === second.user && first.database === second.database;

function ofFirstWrite(rewrite: (bytes: Buffer) => Buffer): LoginRewriter {
  const rewriter = {
    isDone: false,
    fromClient(bytes: Buffer): Buffer {
      rewriter.isDone = true;
      return rewrite(bytes);
    },
  };
  return rewriter;
}

function rewriteStartup(message: Buffer, { choose }: RewriterSetting): Buffer {
  const named = loginIn(message);
  const chosen = named && choose(named);
  return chosen === undefined || areEqual(named!, chosen) ? message : withLogin(message, chosen);
}

function rewriteRedisLogin(bytes: Buffer): Buffer {
  const [header = '', ...lines] = bytes.toString('latin1').split('\r\n');
  const lineCount = 2 * Number(header.slice(1));
  if (!header.startsWith('*') || !(lineCount < lines.length) || !mayLogIn(lines[1] ?? '')) return bytes;
  const words = lines.slice(0, lineCount).filter((_, at) => at % 2 === 1);
  return Buffer.concat([
    encodeCommand(asDefaultUser(words)),
    Buffer.from(lines.slice(lineCount).join('\r\n'), 'latin1'),
  ]);
}

const headerBytes = 4;

/** Keeps the client's method and its turns, and replaces only its proofs. A user whom the schema has created keeps its password. */
class MysqlRewriter implements LoginRewriter {
  isDone = false;
  readonly #setting: RewriterSetting;
  readonly #superuser: URL;
  #nonce: Buffer | undefined;
  #methodSwitch: Challenge | undefined;

  constructor(setting: RewriterSetting) {
    this.#setting = setting;
    this.#superuser = new URL(setting.url);
  }

  fromServer(bytes: Buffer): void {
    const payload = bytes.subarray(headerBytes);
    if (this.#nonce === undefined && isMysqlGreeting(bytes)) this.#nonce = readGreeting(payload).nonce;
    else if (payload[0] === replies.switchMethod) this.#methodSwitch = readMethodSwitch(payload);
    else this.isDone = true;
  }

  fromClient(bytes: Buffer): Buffer {
    if (this.#methodSwitch !== undefined)
      return packetOf(bytes[3]!, proofOf(this.#methodSwitch, this.#superuser.password));
    const isWhole = this.#nonce !== undefined && payloadEndIn(bytes) === bytes.length;
    const login = isWhole ? orUndefined(() => readLogin(bytes.subarray(headerBytes)), 'any') : undefined;
    if (login === undefined) {
      this.isDone = true;
      return bytes;
    }
    const chosen = this.#setting.choose(login);
    this.isDone = chosen.user !== this.#superuser.username;
    if (this.isDone) return areEqual(login, chosen) ? bytes : encodeLogin({ ...login, ...chosen });
    const method = login.method === cachingMethod ? cachingMethod : nativeMethod;
    const proof = proofOf({ method, nonce: this.#nonce! }, this.#superuser.password);
    return areEqual(login, chosen) && proof.equals(login.proof)
      ? bytes
      : encodeLogin({ ...login, ...chosen, method, proof });
  }
}

export const loginRewriters: Readonly<Record<DatabaseProtocol, (setting: RewriterSetting) => LoginRewriter>> = {
  postgres: (setting) => ofFirstWrite((message) => rewriteStartup(message, setting)),
  mysql: (setting) => new MysqlRewriter(setting),
  redis: () => ofFirstWrite(rewriteRedisLogin),
};
