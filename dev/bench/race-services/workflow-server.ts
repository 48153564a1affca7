/** The program that `races` tests for the single workflow in designs.json. */

import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { Connections } from './connections.ts';
import { partnerHost, Workflow, type WorkflowDesign } from './workflow.ts';

const pollEveryMs = 20_000;

const [design]: [WorkflowDesign] = JSON.parse(readFileSync('designs.json', 'utf8'));
const connections = new Connections(design.database, process.env.DATABASE_URL!);
const workflow = new Workflow(design, (path, key) =>
  fetch(`http://${partnerHost}${path}`, { method: 'POST', headers: key ? { 'idempotency-key': key } : {} }),
);

if (design.runner !== 'request')
  setInterval(() => connections.use((connection) => workflow.poll(connection)), pollEveryMs);

createServer(async (_, response) => {
  const code = await connections.use((connection) => workflow.serve(connection));
  response.setHeader('content-type', 'application/json').end(JSON.stringify({ [design.column]: code }));
}).listen(Number(process.env.PORT));
