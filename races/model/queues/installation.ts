/** The place where an application has put the data of a queue library. */
export interface Installation {
  readonly library: string;
  readonly store: 'redis' | 'sql';
  /** The text before each of its keys or tables, such as a namespace or a schema, with its separator. */
  readonly prefix: string;
  /** The key of one queue after that prefix, if the application chooses it. */
  readonly queue?: string | undefined;
}

export interface QueueUse {
  /** The library's name, or `Redis` if the statement does not identify it. */
  readonly library: string;
  /** The name of the application's task, if the statement enqueues one. */
  readonly task?: string | undefined;
}
