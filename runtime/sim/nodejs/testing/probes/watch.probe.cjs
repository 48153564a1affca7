const fs = require('node:fs');
const { probe, failure, once } = require('./probing.cjs');

const root = fs.mkdtempSync(`${require('node:os').tmpdir()}/probe-`);

function enterNewFolder() {
  process.chdir(fs.mkdtempSync(`${root}/`));
  fs.mkdirSync('folder/inner', { recursive: true });
  for (const name of ['folder/a', 'other', 'marker']) fs.writeFileSync(name, 'old');
}

const changes = {
  nothing: () => fs.readFileSync('folder/a'),
  create: () => fs.closeSync(fs.openSync('folder/b', 'w')),
  write: () => fs.writeFileSync('folder/a', 'new'),
  truncate: () => fs.truncateSync('folder/a', 1),
  chmod: () => fs.chmodSync('folder/a', 0o600),
  utimes: () => fs.utimesSync('folder/inner', 1, 1),
  link: () => fs.linkSync('folder/a', 'folder/b'),
  symlink: () => fs.symlinkSync('a', 'folder/b'),
  unlink: () => fs.unlinkSync('folder/a'),
  replace: () => fs.renameSync('other', 'folder/a'),
  mkdir: () => fs.mkdirSync('folder/b/c', { recursive: true }),
  rmdir: () => fs.rmdirSync('folder/inner'),
  'move the folder': () => fs.renameSync('folder', 'moved'),
  'write after a rename'() {
    const fd = fs.openSync('folder/a', 'a');
    fs.renameSync('folder/a', 'folder/b');
    fs.writeSync(fd, 'new');
  },
};

for (const [name, change] of Object.entries(changes)) {
  probe(`watch: ${name}`, async () => {
    enterNewFolder();
    const seen = { folder: new Set(), 'folder/a': new Set(), marker: new Set() };
    const watchers = Object.keys(seen).map((path) => fs.watch(path, (...event) => seen[path].add(event.join(' '))));
    change();
    // Events arrive in order, so this one is the last.
    fs.appendFileSync('marker', 'new');
    await once(watchers.at(-1), 'change');
    for (const watcher of watchers) watcher.close();
    return seen;
  });
}

probe('watch of a missing file', () => failure(() => fs.watch('missing'), ['code', 'syscall', 'path']));

probe('recursive watch', async () => {
  enterNewFolder();
  const controller = new AbortController();
  const watcher = fs.watch('folder', { recursive: true, signal: controller.signal });
  const writing = setInterval(() => fs.appendFileSync('folder/inner/b', 'new'), 5);
  const name = await new Promise((resolve) => watcher.on('change', (_, each) => each.endsWith('b') && resolve(each)));
  clearInterval(writing);
  const closed = once(watcher, 'close');
  controller.abort();
  return [name, await closed];
});

probe('promises.watch', async () => {
  enterNewFolder();
  const controller = new AbortController();
  const events = fs.promises.watch('other', { signal: controller.signal });
  const first = events.next();
  fs.appendFileSync('other', 'new');
  const { eventType, filename } = (await first).value;
  controller.abort();
  return [eventType, filename, await failure(() => events.next())];
});

probe('watchFile', async () => {
  enterNewFolder();
  const seen = [];
  const watcher = fs.watchFile('b', { interval: 5 }, (now, before) => seen.push([before.size, now.size, now.isFile()]));
  // A poll could see half of a change to the file itself, whereas a link is replaced atomically.
  fs.writeFileSync('longer', 'longer');
  fs.symlinkSync('longer', 'next');
  for (const change of [
    () => {},
    () => fs.symlinkSync('other', 'b'),
    () => fs.renameSync('next', 'b'),
    () => fs.unlinkSync('b'),
  ]) {
    change();
    await once(watcher, 'change');
  }
  const stopped = once(watcher, 'stop');
  fs.unwatchFile('b');
  return [seen, await stopped];
});

probe('watchFile of a file that grows', async () => {
  const writing = setInterval(() => fs.appendFileSync('other', 'new'), 5);
  await new Promise((resolve) =>
    fs.watchFile('other', { interval: 5 }, (now, before) => now.size > before.size && resolve()),
  );
  clearInterval(writing);
  fs.unwatchFile('other');
});

probe('watchers that let the process exit', () => {
  fs.watch('.', { persistent: false });
  fs.watch('.').unref();
  fs.watchFile('other', () => {}).unref();
});
