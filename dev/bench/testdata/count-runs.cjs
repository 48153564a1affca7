// Adds a byte to a file for each run that any thread gives to a simulator of programs. It works with released builds too.
const { appendFileSync } = require('node:fs');
const { Worker } = require('node:worker_threads');

const { postMessage } = Worker.prototype;
Worker.prototype.postMessage = function (message, ...rest) {
  if (message?.recordsSites !== undefined) appendFileSync(process.env.FTEST_RUN_COUNTER, '.');
  return postMessage.call(this, message, ...rest);
};
