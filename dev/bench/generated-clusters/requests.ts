/** The requests of each protocol, with the placeholders of a cluster file. */

import type { Design } from './design.ts';
import type { Command } from './server/state-machine.ts';

export const requests: Readonly<Record<Design['protocol'], Readonly<Record<Command['op'], string>>>> = {
  'http-text': {
    write: 'PUT /kv/{key} {value}',
    read: 'GET /kv/{key}',
    delete: 'DELETE /kv/{key}',
    cas: 'PUT /kv/{key}?previous={expected} {value}',
    enqueue: 'POST /enqueue {value}',
    dequeue: 'POST /dequeue',
  },
  'http-json': {
    write: 'POST /v1/write {"key": "{key}", "value": "{value}"}',
    read: 'GET /v1/read?key={key}',
    delete: 'POST /v1/delete {"key": "{key}"}',
    cas: 'POST /v1/cas {"key": "{key}", "expected": "{expected}", "value": "{value}"}',
    enqueue: 'POST /v1/enqueue {"value": "{value}"}',
    dequeue: 'POST /v1/dequeue',
  },
  resp: {
    write: 'SET {key} {value}',
    read: 'GET {key}',
    delete: 'DEL {key}',
    cas: 'CAS {key} {value} {expected}',
    enqueue: 'RPUSH jobs {value}',
    dequeue: 'LPOP jobs',
  },
  line: {
    write: 'PUT {key} {value}',
    read: 'GET {key}',
    delete: 'DEL {key}',
    cas: 'CAS {key} {value} {expected}',
    enqueue: 'PUSH jobs {value}',
    dequeue: 'POP jobs',
  },
};

export function splitHttpRequest(request: string): { method: string; path: string; body: string } {
  const [method, path, ...body] = request.split(' ');
  return { method: method!, path: path!, body: body.join(' ') };
}
