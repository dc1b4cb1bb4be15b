// What burrow.js uses of Node.js, so that it can be checked without @types/node. Not part of the package.
declare module 'node:buffer' {
  interface Bytes extends Uint8Array { toString(encoding?: string): string }
  export const Buffer: {
    from(text: string, encoding?: string): Bytes;
    from(buffer: ArrayBufferLike, offset: number, length: number): Bytes;
    byteLength(text: string): number;
  };
}
declare module 'node:crypto' { export function randomUUID(): string; }
declare module 'node:process' {
  type Listener = (signal: string) => void;
  const process: { on(name: string, listener: Listener): void; off(name: string, listener: Listener): void };
  export default process;
}
declare module 'node:timers' { export function setImmediate(callback: () => void): void; }
declare module 'node:util' { export function inspect(value: unknown): string; }
