/** Statements that a proxy sends on a client's idle connection. The client sees neither them nor their responses. */

import { Fields, PayloadReader } from './mysql/packets.ts';

/** A SELECT with one column of text. */
export interface SideQuery {
  readonly request: Buffer;
  /** Takes the server's next bytes, and returns the values once the response is complete. Throws if that is an error. */
  read(bytes: Buffer): readonly string[] | undefined;
}

function postgresMessage(type: string, body: string): Buffer {
  const message = Buffer.from(`${type}\0\0\0\0${body}`);
  message.writeInt32BE(message.length - 1, 1);
  return message;
}

const name = 'ftest_side_query';
const [noItems, noLimit] = ['\0\0', '\0\0\0\0'];
const [headerBytes, firstValueAt] = [5, 11];

/** A simple Query would destroy the client's unnamed statement, so this uses a named one. */
export function postgresSideQuery(sql: string): SideQuery {
  const values: string[] = [];
  let pieces: Buffer[] = [];
  let [receivedBytes, neededBytes] = [0, headerBytes];
  let error: string | undefined;
  return {
    request: Buffer.concat([
      postgresMessage('C', `S${name}\0`),
      postgresMessage('P', `${name}\0${sql}\0${noItems}`),
      postgresMessage('B', `${name}\0${name}\0${noItems.repeat(3)}`),
      postgresMessage('E', `${name}\0${noLimit}`),
      postgresMessage('C', `P${name}\0`),
      postgresMessage('C', `S${name}\0`),
      postgresMessage('S', ''),
    ]),
    read(bytes) {
      pieces.push(bytes);
      receivedBytes += bytes.length;
      while (receivedBytes >= neededBytes) {
        const all = pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces);
        const end = 1 + all.readInt32BE(1);
        pieces = [all];
        neededBytes = end;
        if (all.length < end) break;
        const type = String.fromCharCode(all[0]!);
        if (type === 'D') values.push(all.toString('utf8', firstValueAt, end));
        if (type === 'E') error = /\0M([^\0]*)/.exec(all.toString('utf8', headerBytes, end))?.[1] ?? 'an error';
        if (type === 'Z' && error !== undefined) throw new Error(error);
        if (type === 'Z') return values;
        [pieces, receivedBytes, neededBytes] = [[all.subarray(end)], all.length - end, headerBytes];
      }
      return undefined;
    },
  };
}

const [queryCommand, endHeader, errorHeader] = [0x03, 0xfe, 0xff];
const errorMessageAt = 9;

export interface MysqlQueryFormat {
  readonly hasAttributes: boolean;
  readonly omitsEof: boolean;
}

export function mysqlSideQuery(sql: string, { hasAttributes, omitsEof }: MysqlQueryFormat): SideQuery {
  const payload = Buffer.concat([Buffer.of(queryCommand, ...(hasAttributes ? [0, 1] : [])), Buffer.from(sql)]);
  const header = Buffer.alloc(4);
  header.writeUIntLE(payload.length, 0, 3);
  const values: string[] = [];
  /** The number of columns, the column's definition, and perhaps an EOF. */
  let packetsBeforeRows = omitsEof ? 2 : 3;
  let isComplete = false;
  let error: string | undefined;
  const reader = new PayloadReader(({ bytes, isSplit }) => {
    if (bytes[0] === errorHeader) [isComplete, error] = [true, bytes.toString('utf8', errorMessageAt)];
    else if (packetsBeforeRows > 0) packetsBeforeRows--;
    else if (bytes[0] === endHeader && !isSplit) isComplete = true;
    else {
      const fields = new Fields(bytes);
      const sizeBytes = fields.count();
      const value = fields.bytes(sizeBytes);
      if (value.length < sizeBytes) error = `a row has ${sizeBytes} bytes, which is too large`;
      values.push(value.toString());
    }
  });
  return {
    request: Buffer.concat([header, payload]),
    read(bytes) {
      reader.push(bytes);
      if (isComplete && error !== undefined) throw new Error(error);
      return isComplete ? values : undefined;
    },
  };
}
