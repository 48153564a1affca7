/** The keys of a cluster file. docs/reference/cluster-file.md explains their placeholders and requests. */

/** One line, or several. */
export type Lines = string | readonly string[];

/** A further kind of node, to which no client connects. */
export interface RoleSettings {
  /** The start line of its nodes, or a line for each. */
  readonly start: Lines;
  /** The number of its nodes. Default: the number of start lines. */
  readonly nodes?: number;
  /** A port on which a node listens once it is ready. */
  readonly port?: string | number;
  /** A command that each node runs before its first start. */
  readonly prepare?: string;
  /** Its container image. Default: that of the other nodes. */
  readonly image?: string;
}

/** The keys of a cluster file that describe its nodes. */
export interface NodeSettings {
  /** The kind of client and its port, such as `http 8080`. */
  readonly client: string;
  /** The start line of all nodes, or a line for each. */
  readonly start?: Lines;
  /** A Procfile with the start lines. */
  readonly procfile?: string;
  /** A container image, whose command is `start`. */
  readonly image?: string;
  /** The number of nodes. Default: 3, or the number of start lines. */
  readonly nodes?: number;
  /** Further kinds of node, by name. */
  readonly roles?: Readonly<Record<string, RoleSettings>>;
  /** Environment variables. */
  readonly env?: Readonly<Record<string, string>>;
  /** The text of config files in each node's data folder, by name. */
  readonly files?: Readonly<Record<string, string>>;
  /** Like `files`, with the path of a file that has the text. */
  readonly templates?: Readonly<Record<string, string>>;
  /** Log files in the data folder. */
  readonly logs?: Lines;
  /** A command that each node runs before its first start. */
  readonly prepare?: string;
  /** Flags for the first start of the first node. */
  readonly firstFlags?: string;
  /** Flags for the first start of the other nodes, which then start in order. */
  readonly joinFlags?: string;
  /** The start line for all starts but the first. */
  readonly restart?: Lines;
  /** Text that a node logs when it is ready. */
  readonly ready?: string;
  /** Numbers that `explore` lowers, each with its default and its lowest value. */
  readonly tuning?: Readonly<Record<string, readonly number[]>>;
  /** Choices that `explore` tries, each with its default first. */
  readonly options?: Readonly<Record<string, readonly string[]>>;
}

/** The keys of a cluster file that describe its clients. */
export interface ClientSettings {
  /** The kind of client and its port, such as `http 8080`. */
  readonly client: string;
  /** The request that sets `{key}` to `{value}`. */
  readonly write?: string;
  /** The request that returns the value of `{key}`. */
  readonly read?: string;
  /** The request that changes `{key}` from `{expected}` to `{value}`. */
  readonly cas?: string;
  /** The request that removes `{key}`. */
  readonly delete?: string;
  /** The request that appends `{value}` to a queue. */
  readonly enqueue?: string;
  /** The request that removes and returns the queue's first value. */
  readonly dequeue?: string;
  /** Requests for the first node, before any node joins. */
  readonly init?: Lines;
  /** Requests for each other node, which make it join. */
  readonly join?: Lines;
  /** Requests for the leader, which add each other node. */
  readonly add?: Lines;
  /** Requests for the complete cluster, such as one that creates a table. */
  readonly setUp?: Lines;
  /** Requests that run as faults, by name. */
  readonly operations?: Readonly<Record<string, string>>;
  /** A request, `=>`, and text that only the leader's reply has. */
  readonly leader?: string;
  /** Text that only the reply to a successful write has. */
  readonly ok?: string;
  /** Text that only a reply has which refuses a request without any effect. */
  readonly refusal?: string;
  /** Text that only the reply for a missing key has, or `ambiguous`. */
  readonly missing?: string;
  /** The text that completes a reply of the `line` client. */
  readonly end?: string;
  /** The `.proto` files of the `grpc` client. Default: reflection. */
  readonly proto?: Lines;
  /** The user of the `resp`, `postgres`, and `mysql` clients. */
  readonly user?: string;
  /** That user's password. */
  readonly password?: string;
  /** The database of the SQL clients. */
  readonly database?: string;
  /** The isolation level of SQL transactions. Default: `serializable`. */
  readonly isolation?: 'serializable' | 'repeatable-read' | 'read-committed';
  /** With `durable`, reads may be stale. Default: `linearizable`. */
  readonly promise?: 'linearizable' | 'durable';
  /** The worst faults under which the promise holds. Default: `power-failures`. */
  readonly survives?: 'power-failures' | 'kills' | 'partitions';
  /** The seconds that the cluster may need to serve again. Default: 30. */
  readonly recovery?: number;
}

export interface ClusterSettings extends NodeSettings, ClientSettings {
  readonly version?: number;
  readonly name?: string;
  readonly compose?: Lines;
  readonly services?: Lines;
  readonly startTime?: string;
}
