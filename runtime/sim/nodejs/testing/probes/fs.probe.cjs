const fs = require('node:fs');
const { pipeline } = require('node:stream/promises');
const { promisify } = require('node:util');
const { probe, failure, once, text } = require('./probing.cjs');

const { promises } = fs;
const root = fs.mkdtempSync(`${require('node:os').tmpdir()}/probe-`);
const shown = (value) => JSON.stringify(value)?.replaceAll(root, '');

const styles = {
  sync: (name, ...args) => fs[`${name}Sync`](...args),
  callback: (name, ...args) => promisify(fs[name])(...args),
  promise: (name, ...args) => promises[name](...args),
};

const script = [
  ['mkdir', 'a/b', { recursive: true }],
  ['mkdir', 'a/b', { recursive: true }],
  ['mkdir', 'a'],
  ['mkdir', 'x/y'],
  ['writeFile', 'a/file', 'héllo'],
  ['appendFile', 'a/file', '21', 'hex'],
  ['readFile', 'a/file', 'utf8'],
  ['writeFile', 'a/file', '', { flag: 'wx' }],
  ['writeFile', 'a', ''],
  ['writeFile', 'a/number', 1],
  ['mkdir', 'a/file', { recursive: true }],
  ['readFile', 'missing'],
  ['readFile', 'a'],
  ['readFile', 'a/file/below'],
  ['truncate', 'a/file', 3],
  ['copyFile', 'a/file', 'a/b/copy'],
  ['copyFile', 'a/file', 'a/b/copy', fs.constants.COPYFILE_EXCL],
  ['link', 'a/file', 'hard'],
  ['symlink', 'a/b', 'soft'],
  ['readlink', 'soft'],
  ['readlink', 'hard'],
  ['realpath', 'soft/copy'],
  ['readFile', 'soft/copy'],
  ['rename', 'hard', 'a/b/copy'],
  ['rename', 'missing', 'other'],
  ['rename', 'a/file', 'a/b'],
  ['readdir', 'a', { recursive: true }],
  ['readdir', 'a/file'],
  ['cp', 'a', 'c', { recursive: true }],
  ['readdir', 'c/b'],
  ['access', 'missing'],
  ['stat', 'missing'],
  ['rmdir', 'a'],
  ['unlink', 'a'],
  ['rm', 'missing'],
  ['rm', 'missing', { force: true }],
  ['rm', 'a', { recursive: true }],
  ['readdir', '.'],
];

for (const [style, call] of Object.entries(styles)) {
  probe(style, async () => {
    fs.mkdirSync(`${root}/${style}`);
    process.chdir(`${root}/${style}`);
    for (const step of script) {
      const result = await failure(() => call(...step), ['code', 'errno', 'syscall', 'path', 'dest']);
      // Whether this path is absolute depends on the version of Node.
      if (step[0] === 'mkdir' && result.succeeded) result.succeeded = require('node:path').resolve(result.succeeded);
      console.log(style, shown(step), shown(result));
    }
  });
}

probe('error message', () => failure(() => fs.renameSync('missing', 'other'), ['message', 'name']));

probe('descriptors', async () => {
  const fd = fs.openSync('data', 'w+');
  const buffer = Buffer.alloc(8, '.');
  const seen = [
    fs.writeSync(fd, 'abcdef'),
    fs.writeSync(fd, Buffer.from('XYZ'), 1, 2, 8),
    fs.writevSync(fd, [Buffer.from('g')]),
  ];
  seen.push(fs.readSync(fd, buffer, 1, 4, 5), buffer.toString(), await promisify(fs.read)(fd, buffer, 0, 8, 100));
  fs.fsyncSync(fd);
  fs.ftruncateSync(fd, 2);
  seen.push(fs.fstatSync(fd).size);
  fs.closeSync(fd);
  seen.push(await failure(() => fs.closeSync(fd)), await failure(() => fs.writeSync(fs.openSync('data'), 'a')));
  return [seen, await failure(() => fs.openSync('data', 'nonsense'))];
});

probe('stats', () => {
  fs.chmodSync('data', 0o600);
  fs.utimesSync('data', 1, new Date(2000));
  const stats = fs.statSync('data');
  const kinds = fs
    .readdirSync('.', { withFileTypes: true })
    .map((each) => [each.name, each.isFile(), each.isSymbolicLink()]);
  const absent = [fs.existsSync('soft'), fs.statSync('missing', { throwIfNoEntry: false })];
  return [
    stats instanceof fs.Stats,
    stats.isFile(),
    stats.mode,
    stats.mtime,
    stats.nlink,
    fs.statSync('data', { bigint: true }).size,
    fs.statSync('.', { bigint: true }).isDirectory(),
    kinds,
    absent,
  ];
});

probe('FileHandle', async () => {
  const file = await promises.open('handle', 'a+');
  const seen = [await file.write('one\n'), await file.writev([Buffer.from('two\n')])];
  await file.appendFile('three\n');
  await file.sync();
  seen.push(await file.read(Buffer.alloc(3), 0, 3, 4), (await file.stat()).size);
  for await (const line of file.readLines({ start: 0, autoClose: false })) seen.push(line);
  await file.close();
  const folder = await promises.open('.');
  await folder.sync();
  await folder.close();
  return [JSON.stringify(seen), file.fd, await failure(() => file.stat())];
});

probe('streams', async () => {
  await promises.writeFile(
    'long',
    ['a', 'b'].map((letter) => letter.repeat(100_000)),
  );
  const copy = fs.createWriteStream('copy', { flush: true });
  await pipeline(fs.createReadStream('long'), copy);
  const part = await text(fs.createReadStream('copy', { start: 99_998, end: 100_001 }));
  return [
    copy.bytesWritten,
    copy instanceof fs.WriteStream,
    part,
    await failure(() => once(fs.createReadStream('missing'), 'open')),
  ];
});

probe('an unlinked file stays readable', () => {
  const fd = fs.openSync('data');
  fs.unlinkSync('data');
  return fs.readFileSync(fd, 'utf8');
});

probe('opendir', async () => {
  const names = [];
  for await (const { name } of await promises.opendir('c')) names.push(name);
  return names.sort();
});

probe('own files', () => fs.readFileSync(require('node:url').pathToFileURL(__filename)).length);
probe('abort', () => failure(() => promises.readFile('long', { signal: AbortSignal.abort() }), ['name']));
probe('missing callback', () => failure(() => fs.readFile('long')));

probe('options of cp', async () => {
  fs.mkdirSync('seed');
  for (const name of ['seed/a', 'seed/b', 'kept']) fs.writeFileSync(name, name);
  await promises.cp('seed/a', 'kept', { force: false });
  await promises.cp('seed', 'filtered', { recursive: true, filter: async (path) => !path.endsWith('b') });
  const exists = await failure(() => promises.cp('seed/a', 'kept', { force: false, errorOnExist: true }));
  return [
    fs.readFileSync('kept', 'utf8'),
    fs.readdirSync('filtered'),
    exists,
    await failure(() => promises.cp('seed', 'flat')),
  ];
});

probe('a large write has several pieces', async () => {
  const sizes = new Set();
  let isDone = false;
  fs.writeFileSync('pieces', '');
  promises.appendFile('pieces', Buffer.alloc(2 ** 22)).then(() => (isDone = true));
  for (; !isDone; await new Promise(setImmediate)) sizes.add(fs.statSync('pieces').size);
  return sizes.size > 2;
});

probe('birthtime', () => {
  const { birthtimeMs } = fs.statSync('kept');
  fs.appendFileSync('kept', 'more');
  return fs.statSync('kept').birthtimeMs === birthtimeMs;
});

probe('invalid names', () =>
  Promise.all(['a'.repeat(300), 'a\0b'].map((name) => failure(() => fs.writeFileSync(name, '')))),
);

probe('readableWebStream', async () => {
  const file = await promises.open('kept');
  return text(file.readableWebStream()).finally(() => file.close());
});

probe('modes of access', () => {
  fs.writeFileSync('script', '', { mode: 0o700 });
  const cases = [
    ['kept', 6],
    ['kept', 1],
    ['script', 7],
    ['seed', 1],
    ['kept', 8],
  ];
  return Promise.all(cases.map((args) => failure(() => promises.access(...args), ['code', 'syscall'])));
});

probe('encodings of names', () => {
  fs.symlinkSync('kept', 'to-kept');
  return ['buffer', { encoding: 'hex' }].map((options) => {
    const decoded = (name) => [typeof name, String(Buffer.from(name, 'hex'))];
    return [
      fs.readlinkSync('to-kept', options),
      fs.readdirSync('filtered', options),
      shown(decoded(fs.realpathSync('to-kept', options))),
      shown(decoded(fs.mkdtempSync('temporary-', options))).replace(/-.{6}/, ''),
    ];
  });
});

probe('statfs', async () => [
  [false, true].map((bigint) => typeof fs.statfsSync('.', { bigint }).bavail),
  await failure(() => promises.statfs('no-such-file'), ['code', 'syscall']),
]);

probe('opening without following a link', () => {
  const { O_NOFOLLOW, O_CREAT, O_EXCL, O_DIRECTORY } = fs.constants;
  fs.symlinkSync('nowhere', 'dangling');
  fs.symlinkSync('seed', 'to-seed');
  const cases = [
    ['to-kept', O_NOFOLLOW],
    ['to-seed/a', O_NOFOLLOW],
    ['to-seed', O_NOFOLLOW | O_DIRECTORY],
    ['dangling', O_NOFOLLOW | O_CREAT],
    ['dangling', O_CREAT | O_EXCL],
  ];
  return Promise.all(cases.map((args) => failure(() => fs.closeSync(fs.openSync(...args)))));
});

probe('attributes of a link', async () => {
  const { uid } = fs.lstatSync('dangling');
  fs.utimesSync('kept', 1, 2);
  fs.lutimesSync('to-kept', 3, 4);
  await promises.lchown('dangling', -1, -1);
  return [fs.statSync('kept').mtimeMs, fs.lstatSync('to-kept').mtimeMs, fs.lstatSync('dangling').uid === uid];
});

probe('Dir', async () => {
  const dir = fs.opendirSync('filtered');
  const seen = [dir instanceof fs.Dir, (await promisify(dir.read).call(dir)).name, await dir.entries().next()];
  return [...seen, await failure(() => dir.readSync()), await failure(() => dir.close())];
});

probe('umask', () => {
  const before = process.umask('027');
  fs.writeFileSync('masked', '');
  fs.mkdirSync('masked-folder');
  return [process.umask(before), ...['masked', 'masked-folder'].map((name) => fs.statSync(name).mode & 0o777)];
});
