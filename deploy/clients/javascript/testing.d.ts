export interface DevNodeOptions {
  /** A file of definitions, which the node applies at its start and after each reset. */
  definitions?: string;
  /** Further flags of `burrow serve`. */
  flags?: string[];
  /**
   * The admin URL of a running `--dev` node to use instead, by default from BURROW_TEST_ENDPOINT. That node keeps its
   * own definitions and flags. It is reset now, and never stopped.
   */
  endpoint?: string;
}

/** A node for the tests of an application. */
export interface DevNode {
  /** The URL of the account `default`. A queue's URL is this, a slash and its name. */
  readonly url: string;
  /** The URLs of the listeners. */
  readonly urls: Record<'http' | 'admin' | 'sqs' | 'zaqar', string>;
  /** The variables that point AWS clients and the `burrow` command at the node. */
  readonly env: Record<string, string>;
  /** Deletes all data, closes all connections, and applies the definitions again. */
  reset(): Promise<void>;
  /** Stops the node, which deletes its data. */
  stop(): Promise<void>;
}

export const DevNode: {
  /** Starts `burrow serve --dev` on free ports. It runs until stop() or the end of this process. */
  start(options?: DevNodeOptions): Promise<DevNode>;
};
