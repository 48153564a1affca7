// Reports a request's statements to SQLite, and the rows before its first write, for the drivers better-sqlite3 and sqlite3.
// It patches their native classes, because Jest loads their JavaScript with its own loader.

/** The first two are the limits of a case. */
const limits = { rowsOfTable: 20_000, copyLength: 8 * 2 ** 20, statements: 1000, statementLength: 2 ** 14 };

/** A request that an earlier test has left open for this long no longer overlaps later ones. */
const abandonedAfterMs = 10_000;

/** Fake timers do not move this clock. */
const { uptime } = process;

/** The text of `exec` may have several statements. */
const mayWrite = (sql) =>
  /(?:^|;)(?:\s|--[^\n]*\n|\/\*(?:(?!\*\/).)*\*\/)*(?:INSERT|UPDATE|DELETE|REPLACE|WITH)\b/is.test(sql);

/** For each request in progress, its use of each SQLite database. */
const usesByRequest = new Map();

/** For each request in progress, its test and the time of its start. */
const startsByRequest = new Map();

const quotedName = (name) => `"${name.replaceAll('"', '""')}"`;
const quotedText = (text) => `'${text.replaceAll("'", "''")}'`;

/** SQLite spells the value, because a driver would round a large integer. */
const textOf = (column) =>
  `CASE typeof(${column}) WHEN 'blob' THEN '\\x' || lower(hex(${column})) WHEN 'real' THEN quote(${column}) ELSE CAST(${column} AS TEXT) END`;

function largestIdOf(texts) {
  let largest = '0';
  for (const text of texts) if (/^\d{1,18}$/.test(text) && BigInt(text) > BigInt(largest)) largest = text;
  return largest;
}

/** Yields queries, takes their rows, and returns the copy. */
function* copySteps() {
  // A virtual table has no page.
  const all = yield "SELECT name FROM sqlite_master WHERE type = 'table' AND rootpage ORDER BY name";
  const names = all.map(({ name }) => name);
  const counters = names.includes('sqlite_sequence')
    ? yield 'SELECT name, CAST(seq AS TEXT) AS id FROM sqlite_sequence'
    : [];
  const [tables, sequences] = [[], {}];
  let length = 0;
  for (const name of names.filter((each) => !each.startsWith('sqlite_'))) {
    const described = yield `PRAGMA table_info(${quotedName(name)})`;
    const columns = described.map((column) => column.name);
    const cells = columns.map((column, index) => `${textOf(quotedName(column))} AS c${index}`);
    const found = yield `SELECT ${cells} FROM ${quotedName(name)} LIMIT ${limits.rowsOfTable + 1}`;
    const rows = found.map((row) => columns.map((_, index) => row[`c${index}`]));
    length += JSON.stringify(rows).length;
    if (rows.length > limits.rowsOfTable || length > limits.copyLength) return 'size';
    const keys = described.flatMap(({ pk }, index) => (pk ? index : []));
    const ids = keys.length === 1 ? rows.map((row) => row[keys[0]]) : [];
    tables.push({ name, columns, rows });
    sequences[name] = largestIdOf([counters.find((each) => each.name === name)?.id, ...ids]);
  }
  return { tables, sequences };
}

function literalOf(value) {
  if (value === null || value === undefined) return 'NULL';
  if (ArrayBuffer.isView(value))
    return `X'${Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('hex')}'`;
  return ['number', 'bigint', 'boolean'].includes(typeof value)
    ? String(value)
    : quotedText(typeof value === 'string' ? value : '');
}

const textOrParameter = /'(?:[^']|'')*'|"(?:[^"]|"")*"|`((?:[^`]|``)*)`|\?(\d*)|[$:@](\w+)/g;

/** Writes the values into a statement, and gives its names the standard quotes. */
function expanded(sql, args) {
  const isNamed = (each) => Object.prototype.toString.call(each) === '[object Object]';
  const named = args.find(isNamed) ?? {};
  const positional = args.flat().filter((each) => !isNamed(each) && typeof each !== 'function');
  let next = 0;
  return sql.replace(textOrParameter, (text, name, number, key) => {
    if (name !== undefined) return quotedName(name.replaceAll('``', '`'));
    if (number === undefined && key === undefined) return text;
    const label = [text, key ?? number].find((each) => Object.hasOwn(named, each));
    return literalOf(label === undefined ? positional[number ? number - 1 : next++] : named[label]);
  });
}

/** Returns the use that needs a copy before the statement runs, if any. */
function note(database, sql, args) {
  const isWrite = mayWrite(sql);
  let uncopied;
  for (const uses of usesByRequest.values()) {
    if (!uses.has(database)) uses.set(database, { statements: [] });
    const use = uses.get(database);
    if (isWrite && usesByRequest.size > 1) use.data = 'overlap';
    else if (isWrite && use.data === undefined) uncopied = Object.assign(use, { data: 'unreadable' });
    if (use.statements.length < limits.statements * (isWrite ? 2 : 1))
      use.statements.push(expanded(sql, args).slice(0, limits.statementLength));
  }
  return uncopied;
}

/** Connections to one file share their database, but each connection to memory has its own. */
const identityOf = (connection, file) => (file && file !== ':memory:' ? file : connection);

function followBetterSqlite(Statement, Database) {
  const { all } = Statement.prototype;
  const { prepare, exec } = Database.prototype;
  /** A statement knows only the JavaScript object of its native connection. */
  const connections = new WeakMap();
  const copy = (prepareQuery) => {
    const steps = copySteps();
    let step = steps.next();
    while (!step.done) step = steps.next(all.call(prepareQuery(step.value)));
    return step.value;
  };
  const beforeStatement = (connection, sql, args, prepareQuery) => {
    try {
      const use = usesByRequest.size > 0 && note(identityOf(connection, connection.name), sql, args);
      if (use) use.data = copy(prepareQuery);
    } catch {
      // The data stays unreadable, and the statement must still run.
    }
  };
  for (const method of ['run', 'get', 'all', 'iterate']) {
    const original = Statement.prototype[method];
    Statement.prototype[method] = function (...args) {
      const { database, source } = this;
      beforeStatement(connections.get(database) ?? database, source, args, (query) => database.prepare(query));
      return original.apply(this, args);
    };
  }
  Database.prototype.prepare = function (sql, owner, ...flags) {
    connections.set(owner, this);
    return prepare.call(this, sql, owner, ...flags);
  };
  Database.prototype.exec = function (sql) {
    beforeStatement(this, sql, [], (query) => prepare.call(this, query, {}, false, false));
    return exec.call(this, sql);
  };
}

/** The calls that wait for the copy of a connection of sqlite3. */
const waitingCalls = new WeakMap();

/** Set during a call that needs no further attention. A method that the application has wrapped is patched twice. */
let isPassing = false;

function pass(call) {
  isPassing = true;
  try {
    return call();
  } finally {
    isPassing = false;
  }
}

function copyAndContinue(connection, use) {
  const steps = copySteps();
  const advance = (error, rows) => {
    const step = error ? { done: true, value: 'unreadable' } : steps.next(rows);
    if (!step.done) return pass(() => connection.all(step.value, advance));
    if (use.data === 'unreadable') use.data = step.value;
    const calls = waitingCalls.get(connection);
    waitingCalls.delete(connection);
    // The application may have made them inside `serialize`.
    connection.serialize(() => calls.map(pass));
  };
  advance();
}

const afterCopy = (original) =>
  function (...args) {
    const call = () => original.apply(this, args);
    if (isPassing) return call();
    const [sql, ...values] = args;
    const use = typeof sql === 'string' && note(identityOf(this, this.filename), sql, values);
    if (waitingCalls.has(this)) waitingCalls.get(this).push(call);
    else if (use) {
      waitingCalls.set(this, [call]);
      copyAndContinue(this, use);
    } else return pass(call);
    return this;
  };

/** Its JavaScript adds most of these methods to the native class later. */
function followNodeSqlite({ prototype }) {
  for (const method of ['run', 'get', 'all', 'each', 'exec', 'close']) {
    let current = prototype[method] && afterCopy(prototype[method]);
    Object.defineProperty(prototype, method, {
      configurable: true,
      get: () => current,
      set(value) {
        if (this === prototype) current = afterCopy(value);
        else Object.defineProperty(this, method, { value, configurable: true, enumerable: true, writable: true });
      },
    });
  }
}

/** Takes the exports of a native addon. A release whose classes cannot be patched is left alone. */
exports.follow = ({ Database, Statement }) => {
  const canPatch = (owner, method) => Object.getOwnPropertyDescriptor(owner?.prototype ?? {}, method)?.configurable;
  if (canPatch(Statement, 'iterate')) followBetterSqlite(Statement, Database);
  else if (canPatch(Database, 'serialize')) followNodeSqlite(Database);
};

exports.end = (id) => {
  const uses = [...(usesByRequest.get(id)?.values() ?? [])];
  usesByRequest.delete(id);
  startsByRequest.delete(id);
  return uses;
};

exports.begin = (id, test) => {
  const startMs = 1000 * uptime();
  for (const [otherId, other] of startsByRequest)
    if (other.test !== test && startMs - other.startMs > abandonedAfterMs) exports.end(otherId);
  usesByRequest.set(id, new Map());
  startsByRequest.set(id, { test, startMs });
};
