/** The facts about one family of databases that shared code needs. A family has one protocol. */
export interface DatabaseDescriptor<Definition extends { readonly kind: string }> {
  /** The family's name in messages. */
  readonly title: string;
  /** The product that each `kind` stands for. Its version starts with this name. */
  readonly products: Readonly<Partial<Record<Definition['kind'], string>>>;
  readonly schemes: readonly string[];
  readonly port: number;
  readonly isSql: boolean;
  /** The schemas that hold the server's own tables. */
  readonly systemSchemas: readonly string[];
  /** Whether concurrent requests of an application usually share one connection. */
  readonly sharesConnections: boolean;
  /** Set if no isolation level or storage engine lets a read see the writes of an open transaction. */
  readonly hidesUncommittedWrites?: true;
  /** Set if the server never opens most of the files in its data folder. */
  readonly hasUnusedFiles?: true;
  /** The variable in which a test command gets its URL. */
  readonly urlVariable: string;
  /** The name that `init` gives it in a target's `databases`. */
  readonly usualName: string;
  /** The server that Debian has for it. */
  readonly debianServer: { readonly name: string; readonly debianPackage: string };
  /** Returns the application's URL, given `host:port`. */
  urlOf(database: Definition, address: string): string;
  /** Absent if the application's URL has all privileges. */
  superuserUrlOf?(address: string): string;
  /**
   * Returns the URL of a container of the official image. Absent if ftest never queries such a container.
   *
   * @param variable Returns one of the container's variables, encoded for a URL.
   */
  imageUrlOf?(variable: (name: string) => string | undefined, address: string): string;
}
