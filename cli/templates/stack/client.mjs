#!/usr/bin/env node
// A client for the workloads register and tasks. Adapt the parts marked "Edit" to your service.
//
// ftest writes one op per line to stdin, and reads one outcome per line from stdout. Write logs to stderr.
//
//     {"f": "read", "key": 0, "value": null}    answer with the value, or null if it was never written
//     {"f": "write", "key": 0, "value": 3}
//     {"f": "cas", "key": 0, "value": [3, 4]}   set the key to 4 only if it is 3
//     {"f": "add", "value": 7}                  tasks: submit task 7
//     {"f": "read", "value": null}              tasks: list each task once for every time that it took effect
//
// An outcome is "ok" if the op happened, "fail" if it certainly did not, and "info" if that is unknown. Never retry an
// op. For other workloads, see docs/guides/clients.md in the ftest package.
import { once } from 'node:events';
import { request } from 'node:http';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

/** Edit: the method, path, and JSON body of each op. A key is an integer or a string. */
function requestOf({ f, key, value }) {
  if (f === 'add') return { method: 'POST', path: '/tasks', body: value };
  if (key === undefined || key === null) return { method: 'GET', path: '/effects' };
  const path = `/registers/${encodeURIComponent(key)}`;
  if (f === 'read') return { method: 'GET', path };
  if (f === 'write') return { method: 'PUT', path, body: value };
  // Edit: return undefined if your service has no compare-and-set.
  return { method: 'PATCH', path, body: { from: value[0], to: value[1] } };
}

/** Edit: the meaning of each response. Return "fail" only if nothing can have changed. */
function outcomeOf(f, status, body) {
  if (f === 'read' && status === 404) return { type: 'ok', value: null };
  if (f === 'cas' && [404, 409].includes(status)) return { type: 'fail', error: 'precondition-failed' };
  if (status < 200 || status >= 300) throw new Error(`HTTP ${status}`);
  return f === 'read' ? { type: 'ok', value: JSON.parse(body) } : { type: 'ok' };
}

async function perform(op) {
  const { method, path, body } = requestOf(op) ?? {};
  if (method === undefined) return { type: 'fail', error: 'not-supported' };
  try {
    const options = { method, headers: { 'content-type': 'application/json' }, agent: false };
    const sent = request(`http://${process.env.FTEST_ENDPOINT}${path}`, options).end(JSON.stringify(body));
    const [response] = await once(sent, 'response');
    return outcomeOf(op.f, response.statusCode, await text(response));
  } catch (error) {
    const mayHaveHappened = op.f !== 'read' && error.syscall !== 'connect';
    return { type: mayHaveHappened ? 'info' : 'fail', error: error.message };
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  process.stdout.write(`${JSON.stringify(await perform(JSON.parse(line)))}\n`);
}
