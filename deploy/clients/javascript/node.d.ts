// What the client uses of Node.js, so that it can be checked without @types/node. Not part of the package.
declare module 'node:buffer' {
  interface Bytes extends Uint8Array { toString(encoding?: string): string }
  export const Buffer: {
    from(text: string, encoding?: string): Bytes;
    from(buffer: ArrayBufferLike, offset?: number, length?: number): Bytes;
    byteLength(text: string): number;
  };
}
declare module 'node:crypto' {
  export function createHash(algorithm: string): { update(text: string): { digest(encoding: string): string } };
  export function randomUUID(): string;
}
declare module 'node:fs' { export function readFileSync(path: string, encoding: string): string; }
declare module 'node:path' { export function resolve(path: string): string; }
declare module 'node:process' {
  export function on(name: string, listener: (signal: string) => void): void;
  export function off(name: string, listener: (signal: string) => void): void;
}
declare module 'node:timers' { export function setTimeout(callback: () => void, delay: number): { unref(): void }; }
declare module 'node:timers/promises' {
  export function setImmediate(): Promise<void>;
  export function setTimeout(delay: number): Promise<void>;
}
declare module 'node:util' {
  export function inspect(value: unknown): string;
  export const types: {
    isArrayBuffer(value: unknown): value is ArrayBuffer;
    isDate(value: unknown): value is Date;
    isGeneratorFunction(value: unknown): boolean;
    isGeneratorObject(value: unknown): boolean;
  };
}
