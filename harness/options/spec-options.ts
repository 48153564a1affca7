/**
 * Typed access to `TestSpec.options`.
 *
 * A spec keeps its options as text under the names of their flags, because that is the format of test.json. Read them
 * with `specOptions` and change them with `withOptions`. Both use the library's field names and units, such as
 * `maxOutageMs` for `--max-outage`. Custom workloads and nemeses may add other names, which stay text.
 */
import * as types from './value-types.ts';

/** The policies for choosing the node of each op. With `own`, client i always uses node i mod n. */
export const balancePolicies = ['own', 'one', 'round-robin', 'nearest', 'consistent-hashing', 'haproxy'] as const;
export type BalancePolicy = (typeof balancePolicies)[number];

/** The limits on damage to synced data: only as much as nodes can recover from, or no limit. */
export const nemesisBudgets = ['recoverable', 'none'] as const;
export type NemesisBudget = (typeof nemesisBudgets)[number];

/** The rules for what a server's files keep in a power failure. runtime/disk/disk.ts describes them. */
export const diskModels = ['ext4', 'xfs', 'posix'] as const;
export type DiskModel = (typeof diskModels)[number];

/** The range depends on the workload, which checks it. */
const count = types.integer('a count', 0, 1e9);

/** The type of each option. engine/options/test-options.ts has their flags and help. */
export const specOptionTypes = {
  compose: types.names,
  service: types.names,
  profile: types.names,
  variables: types.names,
  allowNetwork: types.flag,
  test: types.text,
  values: types.oneOf(['small', 'distinct']),
  keyCount: count,
  reads: types.numberBetween('a percentage', 0, 100),
  overwrites: types.numberBetween('a percentage', 0, 100),
  delivery: types.oneOf(['exactly-once', 'at-least-once', 'at-most-once'] as const),
  keyDist: types.oneOf(['exponential', 'uniform', 'zipf']),
  keyDistBase: count,
  minTxnLength: count,
  maxTxnLength: count,
  maxWritesPerKey: count,
  topology: types.text,
  consistencyModels: types.keywords,
  targetOption: types.joined,
  programDir: types.text,
  image: types.text,
  dockerfile: types.text,
  imageArchive: types.names,
  tls: types.flag,
  bootSeed: types.integer('a seed', 0, 0xffffffff),
  bootPrepare: types.flag,
  bootRequests: types.integer('a number of requests', 1, 1e6),
  bootSupervised: types.flag,
  supervised: types.flag,
  yieldAt: types.codeAddresses,
  floodLimit: types.integer('a number of calls', 0, 1e12),
  gomaxprocs: types.integer('a number of processors', 1, 256),
  startTime: types.instant,
  warmUpMs: types.duration(3600),
  formationMs: types.duration(3600),
  coldStart: types.flag,
  paranoid: types.flag,
  client: types.text,
  burstAt: types.times,
  loadUntilMs: types.duration(86_400),
  balance: types.oneOf(balancePolicies),
  latencyMs: { ...types.numberBetween('milliseconds', 0, 60_000), name: 'milliseconds' },
  latencyDist: types.oneOf(['constant', 'uniform', 'exponential']),
  pLoss: types.numberBetween('a probability', 0, 1),
  faultsUntil: types.oneOf(['time-limit', 'eventually', 'auto'] as const),
  failoverMs: types.duration(3600),
  nemesisBudget: types.oneOf(nemesisBudgets),
  diskModel: types.oneOf(diskModels),
  partition: types.names,
  direction: types.oneOf(['to', 'from', 'both', 'random']),
  between: types.names,
  callerTimeoutMs: types.duration(60),
  kill: types.names,
  loseUnfsynced: types.names,
  restart: types.names,
  pause: types.names,
  process: types.names,
  operation: types.names,
  clock: types.names,
  upgradeTo: types.joined,
  rollback: types.flag,
  maxOutageMs: types.duration(86_400),
  minOk: types.percent,
  maxLatency: types.latencyLimits,
  availability: types.availability,
  audit: types.text,
  settleMs: types.duration(3600),
  settleTimeoutMs: types.duration(86_400),
  allowStaleReads: types.flag,
  failOnError: types.flag,
  strict: types.flag,
  logStderr: types.flag,
  logNetSend: types.flag,
  logNetRecv: types.flag,
} satisfies Readonly<Record<string, types.ValueType<unknown>>>;

/** The workloads that have the option `reads`. */
export const workloadsWithReadShare: readonly string[] = ['register', 'key-value', 'durable', 'queue', 'work-queue'];

type Types = typeof specOptionTypes;
export type OptionField = keyof Types;

/** Values of options in the form that the library takes. Undefined and false mean that an option is not set. */
export type OptionValues = { readonly [Field in OptionField]?: ReturnType<Types[Field]['parse']> | undefined };

export type SpecOptions = { readonly [Field in OptionField]?: types.Decoded<Types[Field]> };

type FieldOfType<Value> = {
  [Field in OptionField]: SpecOptions[Field] extends Value | undefined ? Field : never;
}[OptionField];
export type ListOption = FieldOfType<readonly string[]>;
export type NumberOption = FieldOfType<number>;

/** A spec, or any part of one that has its options. */
interface HasOptions {
  readonly options: Readonly<Record<string, string>>;
}

/** Returns the name of an option's flag, without the dashes: `max-outage` for `maxOutageMs`. */
export const flagOf = (field: OptionField): string =>
  field.replace(/Ms$/, '').replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

const fieldsByFlag = new Map((Object.keys(specOptionTypes) as OptionField[]).map((field) => [flagOf(field), field]));

/** Returns the field of a flag, or undefined if a spec has no such built-in option. */
export const fieldOf = (flag: string): OptionField | undefined => fieldsByFlag.get(flag);

const decodedOptions = new WeakMap<HasOptions['options'], SpecOptions>();

/**
 * Returns the decoded options of a spec. An invalid value throws a `SpecError` only when it is read, because a custom
 * workload may give a name such as `values` its own meaning.
 */
export function specOptions({ options }: HasOptions): SpecOptions {
  const cached = decodedOptions.get(options);
  if (cached !== undefined) return cached;
  const decoded: Record<string, unknown> = {};
  for (const [flag, text] of Object.entries(options)) {
    const field = fieldOf(flag);
    if (field === undefined) continue;
    const decode = (): unknown => types.decode<unknown>(specOptionTypes[field], text, `--${flag}`);
    try {
      decoded[field] = decode();
    } catch {
      Object.defineProperty(decoded, field, { get: decode });
    }
  }
  decodedOptions.set(options, decoded);
  return decoded;
}

/** Returns a spec in which the given options are set, or removed if their value is undefined, false, or empty. */
export function withOptions<Spec extends HasOptions>(spec: Spec, values: OptionValues): Spec {
  const options = { ...spec.options };
  for (const [field, value] of Object.entries(values) as [OptionField, unknown][]) {
    if (value === undefined || value === false || String(value) === '') delete options[flagOf(field)];
    else options[flagOf(field)] = specOptionTypes[field].format(value)!;
  }
  return { ...spec, options };
}

/** Returns a spec in which the given options are set, unless they already were. */
export const withDefaultOptions = <Spec extends HasOptions>(spec: Spec, values: OptionValues): Spec => ({
  ...spec,
  options: { ...withOptions({ options: {} }, values).options, ...spec.options },
});

/** Returns the flag of the first of these options that is set. */
export function firstFlagSet(spec: HasOptions, ...fields: readonly OptionField[]): string | undefined {
  const field = fields.find((each) => specOptions(spec)[each] !== undefined);
  return field && flagOf(field);
}

export const budgetOf = (spec: HasOptions): NemesisBudget => specOptions(spec).nemesisBudget ?? 'recoverable';

/** Whether Node.js programs run under the supervisor, for either reason. */
export const isSupervised = (spec: HasOptions): boolean =>
  (specOptions(spec).supervised ?? specOptions(spec).bootSupervised) === true;

export const diskModelOf = (spec: HasOptions): DiskModel => specOptions(spec).diskModel ?? 'ext4';

export const balanceOf = (spec: HasOptions): BalancePolicy => specOptions(spec).balance ?? 'own';
