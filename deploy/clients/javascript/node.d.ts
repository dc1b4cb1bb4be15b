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
  const process: { on(name: string, listener: () => void): void; off(name: string, listener: () => void): void };
  export default process;
}
declare module 'node:timers' { export function setImmediate(callback: () => void): void; }
declare module 'node:util' { export function inspect(value: unknown): string; }
