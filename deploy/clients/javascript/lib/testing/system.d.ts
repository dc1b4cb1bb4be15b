// The types of system.js, so that the client can be checked without @types/node.
export { http } from '#builtins';

interface ChildProcess {
  stdin: { unref(): void };
  on(name: 'exit' | 'error', listener: (cause: unknown) => void): ChildProcess;
  kill(signal: string): void;
  ref(): void;
  unref(): void;
}

export const AbortSignal: { timeout(milliseconds: number): EventTarget };
export const fs: {
  closeSync(descriptor: number): void;
  existsSync(path: string): boolean;
  mkdtempSync(prefix: string): string;
  openSync(path: string, flags: string): number;
  readFileSync(file: string | number, encoding: string): string;
  rmSync(path: string, options: { recursive: boolean; force: boolean }): void;
};
export const os: { tmpdir(): string };
export const process: { env: Record<string, string | undefined>; platform: string; cwd(): string };
export function resolve(request: string, options?: { paths: string[] }): string;
export function spawn(program: string, words: string[], options: object): ChildProcess;
