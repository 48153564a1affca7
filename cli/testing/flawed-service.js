/** A set over HTTP. The environment variable FLAW selects a bug or a peculiarity. */
import * as fs from 'node:fs';
import { createServer } from 'node:http';

const { FLAW, DATA, PORT } = process.env;
const file = `${DATA}/set`;

function save(elements, flush) {
  fs.writeFileSync(`${file}.next`, JSON.stringify(elements), { flush });
  fs.renameSync(`${file}.next`, file);
  const folder = fs.openSync(DATA, 'r');
  fs.fsyncSync(folder);
  fs.closeSync(folder);
}

if (!fs.existsSync(file)) save([], true);
const elements = JSON.parse(fs.readFileSync(file, 'utf8') || '[]');
const backlog = [];
const batch = [];
let requests = 0;
setInterval(() => elements.push(...backlog.splice(0, 1)), 1000);
setInterval(() => {
  for (const answer of batch.splice(0)) answer();
}, 280);

function add(value) {
  if (FLAW === 'backlog') return void backlog.push(value);
  if (FLAW === 'drops' && value === 3) return;
  elements.push(...(FLAW === 'twice' ? [value, value] : [value]));
  save(elements, FLAW !== 'unsynced');
}

createServer(async (request, response) => {
  const { f, value } = JSON.parse((await request.toArray()).join(''));
  if (FLAW === 'batches') await new Promise((answer) => batch.push(answer));
  if (FLAW === 'leaks' && ++requests === 10) {
    console.error(`cannot log in with ${process.env.DB_PASSWORD} at postgres://shop:in-the-url@db`);
    process.exit(1);
  }
  if (FLAW === 'errors' && ++requests % 10 === 0) {
    console.error(`Error: request ${requests} found the pool closed`);
    return response.writeHead(500).end('{}');
  }
  if (f === 'write') return response.end(JSON.stringify({ type: 'fail', error: 'not-supported' }));
  response.end(JSON.stringify({ type: 'ok', value: f === 'add' ? add(value) : elements }));
}).listen(PORT);
