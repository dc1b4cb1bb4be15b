/** Times are seconds.
 * @typedef {{id?: string, delay?: number, at?: Date | string, ttl?: number, group?: string, priority?: number,
 *   meta?: Record<string, string>, traceparent?: string, contentType?: string}} SendOptions
 * @typedef {{concurrency?: number, hide?: number, grace?: number, exitWhenEmpty?: boolean, signal?: AbortSignal,
 *   log?: (text: string) => void}} WorkOptions
 * @typedef {{outcome: 'done' | 'retry' | 'reject' | 'release', after?: number, error?: string}} OutcomeFields */
/** A failed request. `status` is 0 without a response. */
export class BurrowError extends Error {
    /** @param {number} status @param {Record<string, any>} problem */
    constructor(status: number, problem: Record<string, any>, retryAfter?: number);
    status: number;
    detail: string;
    retryAfter: number;
    type: string | null;
    request_id: string | null;
    retryable: boolean;
    /** After `sendMany`, the id of each message that was tried, or null if it is not known to be stored. */
    sent: (string | null)[];
}
/** Throw it to try the job again after `after` seconds, or else after the queue's back-off. */
export class Retry extends Outcome {
    /** @param {number | null} [after] @param {unknown} [error] */
    constructor(after?: number | null | undefined, error?: unknown);
}
/** Throw it to make the job a dead letter now. */
export class Reject extends Outcome {
    /** @param {unknown} [error] */
    constructor(error?: unknown);
}
/** Throw it to return the job for `after` seconds without using up an attempt. */
export class Release extends Outcome {
    constructor(after?: number);
}
/** A body with its own options, for `sendMany`. */
export class Message {
    /** @param {unknown} body @param {SendOptions} [options] */
    constructor(body: unknown, options?: SendOptions | undefined);
    body: unknown;
    options: SendOptions;
}
/** A claimed message. `signal` is aborted when the handler should stop; its result is then ignored. */
export class Job {
    /** @param {Record<string, any>} message @param {AbortSignal} signal */
    constructor(message: Record<string, any>, signal: AbortSignal);
    id: string;
    body: Uint8Array;
    contentType: string;
    attempt: number;
    group: string | null;
    meta: Record<string, string>;
    traceparent: string | null;
    signal: AbortSignal;
    /** @returns {any} */
    get json(): any;
}
/** One queue, at the URL `https://HOST/v1.0/ACCOUNT/QUEUE` or at a list of them, one for each node. */
export class Queue {
    /** Requests are retried for `deadline` seconds.
     * @param {string | string[]} url @param {{key?: string, deadline?: number}} [options] */
    constructor(url: string | string[], options?: {
        key?: string | undefined;
        deadline?: number | undefined;
    } | undefined);
    /** Stores one message, once however often the request is retried, and returns its id.
     * @param {unknown} body @param {SendOptions} [options] */
    send(body: unknown, options?: SendOptions | undefined): Promise<string>;
    /** Sends bodies or `Message` objects in batches, and returns their ids. `options` are defaults for all.
     * @param {Iterable<unknown>} messages @param {SendOptions} [options] @returns {Promise<string[]>} */
    sendMany(messages: Iterable<unknown>, options?: SendOptions | undefined): Promise<string[]>;
    /** Changes the given queue settings, and returns all of them. */
    configure(settings: object): Promise<any>;
    /** Creates or replaces a schedule, and returns it. */
    schedule(name: string, definition: object): Promise<any>;
    stats(): Promise<any>;
    /** Calls `handler` for each job, at most `concurrency` at a time, until SIGTERM, SIGINT or `signal`.
     * A handler that blocks the event loop also blocks the heartbeat.
     * @param {(job: Job) => unknown} handler @param {WorkOptions} [options] @returns {Promise<void>} */
    work(handler: (job: Job) => unknown, options?: WorkOptions | undefined): Promise<void>;
    #private;
}
/**
 * Times are seconds.
 */
export type SendOptions = {
    id?: string;
    delay?: number;
    at?: Date | string;
    ttl?: number;
    group?: string;
    priority?: number;
    meta?: Record<string, string>;
    traceparent?: string;
    contentType?: string;
};
/**
 * Times are seconds.
 */
export type WorkOptions = {
    concurrency?: number | undefined;
    hide?: number | undefined;
    grace?: number | undefined;
    exitWhenEmpty?: boolean | undefined;
    signal?: AbortSignal | undefined;
    log?: ((text: string) => void) | undefined;
};
/**
 * Times are seconds.
 */
export type OutcomeFields = {
    outcome: 'done' | 'retry' | 'reject' | 'release';
    after?: number;
    error?: string;
};
declare class Outcome extends Error {
    /** @param {OutcomeFields['outcome']} outcome @param {number | null | undefined} after @param {unknown} error */
    constructor(outcome: OutcomeFields['outcome'], after: number | null | undefined, error: unknown);
    /** @type {OutcomeFields} */
    fields: OutcomeFields;
}
export {};
