// The types of builtins.js, so that the client can be checked without @types/node.
interface Bytes extends Uint8Array { toString(encoding?: string): string }
export interface Socket { destroy(): void }
export interface IncomingMessage {
  statusCode: number;
  headers: Record<string, string | undefined>;
  setEncoding(encoding: string): void;
  on(name: 'data', listener: (chunk: string) => void): void;
  on(name: 'end', listener: () => void): void;
  on(name: 'error', listener: (error: Error) => void): void;
}
export interface ClientRequest {
  reusedSocket: boolean;
  on(name: 'error', listener: (error: Error) => void): void;
  on(name: 'response', listener: (response: IncomingMessage) => void): void;
  on(name: 'connect', listener: (response: IncomingMessage, socket: Socket) => void): void;
  destroy(error: Error): void;
  end(body?: Uint8Array): void;
}
interface Agent {
  freeSockets: Record<string, Socket[]>;
  createConnection(options: any, done?: (error: Error | null, socket?: Socket | void) => void): Socket | void;
  keepSocketAlive(): boolean;
}

// The parts of ES2024 that the client uses, which Debian's TypeScript does not know.
declare global {
  interface PromiseConstructor {
    withResolvers<Value = void>(): { promise: Promise<Value>; resolve(value: Value): void };
  }
  interface String { isWellFormed(): boolean; toWellFormed(): string }
}

export const Buffer: {
  from(content: string | Uint8Array, encoding?: string): Bytes;
  from(buffer: ArrayBufferLike, offset?: number, length?: number): Bytes;
  byteLength(text: string): number;
};
export const crypto: {
  hash(algorithm: string, text: string): string;
  randomUUID(): string;
};
export const fs: { existsSync(path: string): boolean; readFileSync(path: string, encoding: string): string };
export const http: {
  Agent: new (options: { keepAlive: boolean; timeout: number }) => Agent;
  request(options: object): ClientRequest;
  request(url: string, options: object): ClientRequest;
};
export const https: typeof http;
export const net: { Socket: new () => Socket & { setTimeout(delay: number, listener: () => void): void } };
export const os: { hostname(): string };
export const path: { resolve(path: string): string };
export const process: Record<'on' | 'off', (name: string, listener: (signal: string) => void) => void> & {
  env: Record<string, string | undefined>;
  pid: number;
  uptime(): number;
};
export const timers: {
  setTimeout<Value>(delay: number, value?: Value, options?: { ref: boolean }): Promise<Value>;
};
export const util: {
  inspect(value: unknown): string;
  types: {
    isArrayBuffer(value: unknown): value is ArrayBuffer;
    isDate(value: unknown): value is Date;
    isGeneratorFunction(value: unknown): boolean;
    isGeneratorObject(value: unknown): boolean;
  };
};
export const workerThreads: { MessageChannel: new () => { port1: { ref(): void; close(): void } } };
