/** For each type of column, two literals that differ as little as possible. */

type Samples = Readonly<Record<string, readonly [string, string]>>;

export interface ColumnTypes {
  /** Creates the types that are not built in. */
  readonly setUp: string;
  /** The types that can also be primary keys. */
  readonly keys: Samples;
  readonly others: Samples;
}

const texts = (first: string, second: string) => [`'${first}'`, `'${second}'`] as const;

/** Returns the text with 1 and with 2 in the place of `#`. */
const varied = (text: string) => texts(text.replace('#', '1'), text.replace('#', '2'));

const long = ["concat(repeat('x', 60000), '1')", "concat(repeat('x', 60000), '2')"] as const;
const json = varied('{"a": [{"b": 1234567.00000000000#}]}');

const standard: Samples = {
  boolean: ['true', 'false'],
  smallint: ['-32768', '32767'],
  integer: ['2147483646', '2147483647'],
  bigint: ['9007199254740992', '9007199254740993'],
  'numeric(36, 18)': varied('1.00000000000000000#'),
  'numeric(65)': varied(`${'9'.repeat(64)}#`),
  'float(24)': ['16777214', '16777215'],
  'double precision': ['0.3', '0.30000000000000004'],
  'char(3)': varied('é#'),
  'varchar(9)': varied('😀#'),
  'bit(9)': ["b'111111110'", "b'111111111'"],
  date: varied('2031-01-0#'),
  'time(6)': varied('09:30:00.00000#'),
  'timestamp(6)': varied('2031-01-01 09:30:00.00000#'),
};

export const postgresTypes: ColumnTypes = {
  setUp: `CREATE TYPE mood AS ENUM ('m1', 'm2'); CREATE TYPE amount AS (unit text, value numeric);
    CREATE DOMAIN positive AS numeric CHECK (VALUE > 0); CREATE EXTENSION hstore; CREATE EXTENSION citext`,
  keys: {
    ...standard,
    real: texts('NaN', 'Infinity'),
    numeric: ['1e400', '2e400'],
    money: varied('92233720368547758.0#'),
    varchar: texts('a', 'a '),
    bytea: varied('\\x00f#'),
    varbit: texts('1', '10'),
    uuid: varied('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a1#'),
    timestamptz: varied('2031-01-01 09:30:00.00000#+02'),
    timetz: varied('09:30+0#'),
    interval: varied('1 month 0.00000# seconds'),
    inet: varied('::#'),
    cidr: varied('192.0.2.#/32'),
    macaddr: varied('08:00:2b:01:02:0#'),
    macaddr8: varied('08:00:2b:01:02:03:04:0#'),
    oid: varied('#'),
    pg_lsn: varied('0/#'),
    jsonb: json,
    'integer[]': texts('{1,0}', '{0,1}'),
    'numeric[][]': varied('{{1.00000000000000000#}}'),
    numrange: texts('[1,2)', '[1,2]'),
    tstzrange: varied('[2031-01-01 09:3#,)'),
    tsvector: varied('a:#'),
    tsquery: varied('a#'),
    mood: varied('m#'),
    amount: varied('(eur,1.00000000000000000#)'),
    positive: varied('0.10000000000000000#'),
    hstore: varied('a=>#'),
  },
  others: {
    text: long,
    citext: texts('a', 'A'),
    json,
    xml: varied('<a>#</a>'),
    point: varied('(0,#)'),
    line: varied('{1,1,#}'),
    lseg: varied('(0,0),(1,#)'),
    box: varied('(0,0),(1,#)'),
    path: varied('(0,0),(1,#)'),
    polygon: varied('(0,0),(1,#),(3,0)'),
    circle: varied('(0,0),#'),
  },
};

const bytes = ["x'fe'", "x'ff'"] as const;

export const mysqlTypes: ColumnTypes = {
  setUp: 'DO 0',
  keys: {
    ...standard,
    tinyint: ['1', '2'],
    mediumint: ['8388606', '8388607'],
    'bigint unsigned': ['18446744073709551614', '18446744073709551615'],
    'bit(64)': ['18446744073709551614', '18446744073709551615'],
    'binary(16)': bytes,
    'varbinary(4)': ["x'61'", "x'6100'"],
    'varchar(9) CHARACTER SET utf16': varied('é#'),
    'datetime(6)': varied('2031-01-01 09:30:00.00000#'),
    year: varied('203#'),
    "enum('m1', 'm2')": varied('m#'),
    "set('a', 'b')": texts('a', 'a,b'),
  },
  others: {
    // The default collations take these pairs for equal.
    tinytext: texts('a', 'A'),
    text: texts('a', 'a '),
    'text CHARACTER SET latin1': texts('é', 'è'),
    mediumtext: texts('', 'NULL'),
    longtext: long,
    tinyblob: bytes,
    blob: ["x''", "x'00'"],
    mediumblob: ["x'efbfbd'", "x'ff'"],
    longblob: long,
    json: varied('{"a": [900719925474099#1]}'),
    point: ['POINT(0, 1)', 'POINT(0, 2)'],
    geometry: ['POINT(0, 0.3)', 'POINT(0, 0.30000000000000004)'],
  },
};
