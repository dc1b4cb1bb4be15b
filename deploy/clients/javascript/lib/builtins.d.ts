// The types of builtins.js, so that the client can be checked without @types/node.
interface Bytes extends Uint8Array { toString(encoding?: string): string }

export const Buffer: {
  from(text: string, encoding?: string): Bytes;
  from(buffer: ArrayBufferLike, offset?: number, length?: number): Bytes;
  byteLength(text: string): number;
};
export const crypto: {
  createHash(algorithm: string): { update(text: string): { digest(encoding: string): string } };
  randomUUID(): string;
};
export const fs: { readFileSync(path: string, encoding: string): string };
export const path: { resolve(path: string): string };
export const process: Record<'on' | 'off', (name: string, listener: (signal: string) => void) => void>;
export const timers: {
  setImmediate(): Promise<void>;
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
