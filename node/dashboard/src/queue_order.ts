// A redrive moves ids in the order in which it gets them, so a selection from several lists needs sorting first.
import { admin, askWithinRate } from "./ask";
import type { admin as api } from "./api";

export interface StampedIds {
  ids: string[];
  stamps?: string[];
}
export interface MessageRef {
  id: string;
  stamp?: string;
}

/** Several partitions can have one id, and a replaced message keeps its id. */
export const messageKey = ({ id, stamp = "" }: MessageRef): string => `${id} ${stamp}`;
export const refsOf = ({ ids, stamps }: StampedIds): MessageRef[] => ids.map((id, i) => ({ id, stamp: stamps?.[i] }));
export const stampedIds = (messages: MessageRef[]): StampedIds => ({
  ids: messages.map(message => message.id),
  stamps: messages.every(message => message.stamp) ? messages.map(message => message.stamp!) : undefined,
});

/** Reads the queue's ids until it has seen all the messages. Those that have left it come last. */
export async function inQueueOrder(
  { account, queue }: { account: string; queue: string },
  messages: MessageRef[],
  cancelled: AbortSignal,
): Promise<MessageRef[]> {
  const unseen = new Map(messages.map(message => [messageKey(message), message]));
  const sorted: MessageRef[] = [];
  for (let after: string | null = ""; after !== null && unseen.size && !cancelled.aborted;) {
    const page: api.Selection = await askWithinRate(admin("selection", { account, queue, after }));
    for (const message of refsOf(page)) if (unseen.delete(messageKey(message))) sorted.push(message);
    after = page.next;
  }
  return [...sorted, ...unseen.values()];
}
