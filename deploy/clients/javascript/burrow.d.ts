// The public interface. All durations are in seconds.

export type Name = string | number | bigint;
export type Handler = (job: Job) => unknown;
export type Log = (text: string) => void;

export type QueueOptions = {
  /** A key, or the text of a key file. */
  key?: string | undefined;
  /** The path of a key file, which is read again when it changes. */
  keyFile?: string | undefined;
  /** Seconds for which a request is retried; 60 by default. */
  deadline?: number | undefined;
  /** `http://[USER:PASSWORD@]HOST[:PORT]`. Variables such as `https_proxy` are ignored. */
  proxy?: string | undefined;
  /** False gives each `send` a request of its own. */
  shareSends?: boolean | undefined;
  /** Receives warnings, which otherwise go to standard error. */
  log?: Log | undefined;
};

export type MessageOptions = {
  /** Replaces the message that has this id. */
  id?: string;
  /** Seconds until the message is due. */
  delay?: number;
  /** When the message is due. Text is in RFC 3339. */
  at?: Date | string;
  /** Seconds until the message expires. */
  ttl?: number;
  group?: string;
  priority?: number;
  /** What sort of job it is, for the dashboard and the CLI. It is stored as the metadata `kind`. */
  kind?: string;
  /** Names have lower-case letters, digits and hyphens. */
  meta?: Record<string, string>;
  traceparent?: string;
  contentType?: string;
};

export type SendManyOptions = MessageOptions & {
  /** 'replace' ends a running job's claim. With 'wait', and usually by default, the job finishes first. */
  ifClaimed?: 'replace' | 'wait';
  /** Calls with the same key store their messages once, within the queue's `dedupe_window`. */
  idempotencyKey?: Name;
};

export type SendOptions = SendManyOptions & {
  /** Throws a `DuplicateError` instead of replacing a message. */
  ifAbsent?: boolean;
};

/** All parts of a job have one group, by default its own group or id. */
export type PartOptions = Omit<MessageOptions, 'id'>;

export type PartFilter = { state?: 'live' | 'done' | 'failed' | undefined };

/** A job that has `parts`, or their `key`. */
export type Parent = Job | JobStatus | string;

export type WorkOptions = {
  /** How many jobs run at a time, in all queues together; 1 by default. */
  concurrency?: number | undefined;
  /** Seconds after which the jobs of a crashed worker run again; 30 by default. Jobs may take longer. */
  hide?: number | undefined;
  /** Seconds for running jobs to finish at shutdown; 25 by default. */
  grace?: number | undefined;
  /** Seconds after which a job is cancelled and retried. */
  jobTimeout?: number | undefined;
  /** Returns when no job runs and none can be claimed. */
  exitWhenEmpty?: boolean | undefined;
  /** Starts the shutdown when it is aborted. */
  signal?: AbortSignal | undefined;
  /** False leaves SIGTERM and SIGINT to the application, which then aborts `signal`. */
  signals?: boolean | undefined;
  /** Replaces `HOST:PID:RANDOM` in the CLI and the dashboard. False sends no name. */
  workerName?: string | boolean | undefined;
  /** Receives warnings; by default, the `log` of the first queue does. */
  log?: Log | undefined;
};

export type ResultOptions = {
  /** Seconds to wait; by default and at most 24 days. */
  timeout?: number | undefined;
  /** Ends the wait, but not the job. */
  signal?: AbortSignal | undefined;
};

/** One queue, at the URL `https://HOST/v1.0/ACCOUNT/QUEUE` or at a list of them, one for each node. */
export class Queue {
  constructor(url: string | string[], options?: QueueOptions);
  /**
   * Stores one message, once however often the request is retried, and returns its id.
   * Bytes and text are stored as they are, and anything else as JSON.
   */
  send(body: unknown, options?: SendOptions): Promise<string>;
  /** Sends bodies or `Message` objects in batches, and returns their ids. `options` are defaults for all. */
  sendMany(messages: Iterable<unknown>, options?: SendManyOptions): Promise<string[]>;
  /**
   * Sends bodies or `Message` objects to this queue as the parts of a running job, numbered from 0.
   * When its handler returns, the job waits until all parts have ended, and then runs again with `job.parts`.
   * Every attempt must send the same parts.
   */
  sendParts(job: Job, bodies: Iterable<unknown> | AsyncIterable<unknown>, options?: PartOptions): Promise<void>;
  /**
   * Yields the results of a job's parts in order.
   * It throws `Reject` if a part has failed or the parts are gone, and `Release` while a redriven part is live.
   */
  partResults(job: Parent): AsyncGenerator<any, void, undefined>;
  /** Yields a job's parts in order. */
  parts(job: Parent, filter?: PartFilter): AsyncGenerator<Part, void, undefined>;
  /** Looks up a message without claiming it. Returns null if it is not in the queue. */
  get(id: Name): Promise<StoredMessage | null>;
  /** Returns null if the id is unknown. Without `keep_finished`, that includes every job that has ended. */
  status(id: Name): Promise<JobStatus | null>;
  /** Like `status` for any number of ids, in their order, but without results. */
  statuses(ids: Iterable<Name>): Promise<(JobStatus | null)[]>;
  /** Waits for the job's end, and returns what its handler has returned. Otherwise it throws a `ResultError`. */
  result(id: Name, options?: ResultOptions): Promise<any>;
  /**
   * Yields the job's status, then its changes, and finally its ending. It can skip intermediate values.
   * Like `result`, it throws `UnknownJobError` and `ResultTimeoutError`. A job that fails is no error.
   */
  watch(id: Name, options?: ResultOptions): AsyncGenerator<JobStatus, void, undefined>;
  /** Deletes a message, and returns whether it was found. A running job is cancelled at its next heartbeat. */
  cancel(id: Name): Promise<boolean>;
  /** Changes when a message is due, and returns whether it was found. It fails while the job runs. */
  reschedule(id: Name, due: { delay: number } | { at: Date | string }): Promise<boolean>;
  /** Changes the given queue settings, and returns all of them. */
  configure(settings: object): Promise<any>;
  /** Creates or replaces a schedule, and returns it. */
  schedule(name: string, definition: object): Promise<any>;
  /** Deletes a schedule, and returns whether it was found. The messages that it has sent stay. */
  deleteSchedule(name: string): Promise<boolean>;
  /** Returns the queue's counts, ages and rates. */
  stats(): Promise<any>;
  /**
   * Calls `handler` for each job, until SIGTERM, SIGINT or `signal`.
   * A handler that blocks the event loop also blocks the heartbeat.
   */
  work(handler: Handler, options?: WorkOptions): Promise<void>;
}

/** Like `Queue.work`, for several queues with one concurrency limit and one shutdown. */
export function work(handlers: Iterable<readonly [Queue, Handler]>, options?: WorkOptions): Promise<void>;

/** A body with its own options, for `sendMany`. */
export class Message {
  constructor(body: unknown, options?: MessageOptions);
  body: unknown;
  options: MessageOptions;
}

declare class ReceivedMessage {
  id: string;
  body: Uint8Array;
  contentType: string;
  group: string | null;
  meta: Record<string, string>;
  traceparent: string | null;
  /** The error of the last attempt that failed. */
  lastError: string | null;
  get text(): string;
  get json(): any;
}

/** The result of `Queue.get`. */
export interface StoredMessage extends ReceivedMessage {
  state: 'visible' | 'delayed' | 'claimed';
  /** Includes a running attempt. */
  attempts: number;
  /** The end of a delay or back-off. */
  due: Date | null;
}

/** A job in its queue, or its ending. */
export interface JobStatus {
  id: string;
  state: 'visible' | 'delayed' | 'claimed' | 'done' | 'dead' | 'deleted' | 'expired' | 'dropped';
  /** Includes a running attempt. */
  attempts: number;
  created: Date;
  /** Null until the job has ended. */
  ended: Date | null;
  /** The end of a delay or back-off. */
  due: Date | null;
  progress: any;
  /** Always null after `statuses`. */
  result: any;
  /** Why the result of a job that is done was not kept, such as 'too_large' or 'invalid'. */
  resultOmitted: string | null;
  lastError: string | null;
  deadLetter: { queue: string; reason: string } | null;
  /** Null unless the job has sent all of its parts, and has not ended. */
  parts?: PartCounts | null;
}

/** The parts of a job. `queue` is the name of their queue, and `key` identifies them there. */
export interface PartCounts {
  queue: string;
  key: string;
  total: number;
  done: number;
  failed: number;
}

/** One part of a job. It has failed if it has ended other than 'done', or has `resultOmitted`. */
export interface Part extends Pick<JobStatus, 'id' | 'state' | 'result' | 'resultOmitted' | 'lastError'> {
  /** Its number. */
  part: number;
}

/** A claimed message. */
export class Job extends ReceivedMessage {
  constructor(message: Record<string, any>, signal: AbortSignal, maxClaims?: number | null, queue?: string);
  /** The queue that it came from, as `ACCOUNT/QUEUE`. */
  queue: string;
  /** 1 for the first attempt. */
  attempt: number;
  /** Whether a failure makes the job a dead letter. */
  isLastAttempt: boolean;
  /** `signal.aborted` becomes true when the handler should stop. Its result is then ignored. */
  signal: AbortSignal;
  /** What an earlier attempt has last reported, or null. */
  lastProgress?: any;
  /** Its number, if it is a part of another job, or null. */
  part?: number | null;
  /** Null until the parts that it has sent have all ended. */
  parts?: PartCounts | null;
  /**
   * `progress(value)` reports up to 1 KiB of JSON, if the queue has `keep_finished`. It neither blocks nor throws.
   * Every real job has it. Only the type `any` lets test doubles omit it, and handlers call it without a check.
   */
  progress?: any;
}

/** A failed request, with the fields of the node's problem document. */
export class BurrowError extends Error {
  constructor(status: number, problem: Record<string, any>, retryAfter?: number);
  /** 0 if no response came. */
  status: number;
  type: string | null;
  detail: string;
  request_id: string | null;
  retryable: boolean;
  retryAfter: number;
  /** After `sendMany`, the id of each message that was tried, or null if it is not known to be stored. */
  sent: (string | null)[];
}

/** `send` stored nothing, because `ifAbsent` found the id, or another message has used the `idempotencyKey`. */
export class DuplicateError extends BurrowError {}

/** `result` has no value to return. */
export class ResultError extends Error {
  constructor(message: string, job?: JobStatus | null);
  /** The last status that the call has seen. */
  job: JobStatus | null;
}

/** The job has not ended in time. It is not cancelled. */
export class ResultTimeoutError extends ResultError {}

/** The job was never sent or was purged, its ending is too old, or the queue keeps no endings. */
export class UnknownJobError extends ResultError {}

/** The job is dead, deleted, expired or dropped. */
export class JobFailedError extends ResultError {}

/** The job has succeeded, but its result could not be kept. */
export class ResultOmittedError extends ResultError {}

export type OutcomeFields = {
  outcome: 'done' | 'retry' | 'reject' | 'release';
  after?: number;
  error?: string;
  stack?: string;
  reason?: string;
};

declare class Outcome extends Error {
  fields: OutcomeFields;
}

/** Throw it to try the job again after `after` seconds, or else after the queue's back-off. */
export class Retry extends Outcome {
  constructor(after?: number | null, error?: unknown);
}

/** Throw it to make the job a dead letter now. */
export class Reject extends Outcome {
  constructor(error?: unknown);
}

/** Throw it to return the job for `after` seconds without using up an attempt. */
export class Release extends Outcome {
  /** The admin views show `reason` until the job is claimed again. */
  constructor(after?: number, reason?: unknown);
}

export {};
