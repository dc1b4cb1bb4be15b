import { acted, ask, endRetry, Refusal, type Order } from "./ask";
import { h, printable, say, type Child } from "./dom";
import { clearRefusal, showRefusal } from "./forms/field_notes";
import { brand } from "./me";
import { providerButtons } from "./sso";
import { command } from "./place";

/** Says once, also to who does not see it, what came of an order. */
export function tell(text: string) {
  const said = document.getElementById("said")!;
  say(said, text);
  said.classList.add("shown");
  setTimeout(() => said.textContent === printable(text) && said.classList.remove("shown"), 6000);
}

export interface Question {
  title: string;
  button?: string; // verb, number and object: never "OK"; without one it only tells
  text?: Child;
  name?: string; // has to be typed, where nothing comes back
  danger?: boolean;
  form?: Child;
  preview?: Promise<string>; // the button waits for this text, and stays disabled if it is empty
  line?: () => string; // of the shell that does the same, as far as the form is filled in
  // what to say afterwards; with a button and no order it stays until that is pressed
  order?: () => Promise<string | void>;
  isStoppable?: boolean; // the order notices when the dialog closes; any other must end first
}

/** Keeps Escape from closing a dialog. Browsers let a page refuse only the first `cancel` in a row. */
function holdOpen(dialog: HTMLDialogElement, isHeld: () => boolean, closed: () => void): void {
  const listening = new AbortController(),
    options = { signal: listening.signal };
  const refuse = (event: Event): unknown => isHeld() && event.preventDefault();
  const isTopmost = (): boolean => dialog === [...document.querySelectorAll("dialog[open]")].at(-1);
  addEventListener("keydown", event => event.key === "Escape" && isTopmost() && refuse(event), options);
  dialog.addEventListener("cancel", refuse);
  dialog.addEventListener("close", () => {
    if (isHeld()) return dialog.showModal();
    listening.abort();
    dialog.remove();
    closed();
  });
  document.body.append(dialog);
  dialog.showModal();
}

// A secret is shown only once.
addEventListener("beforeunload", event => document.querySelector("dialog[data-once]") && event.preventDefault());

/** Asks before something is ordered, and stays open with the reason if it is refused. True: it was done. */
export function confirm(q: Question): Promise<boolean> {
  return new Promise(done => {
    const typed = (
      <input
        type="text"
        autocomplete="off"
        spellcheck={false}
        aria-label={`Type ${q.name ?? ""}`}
        onInput={() => allow()}
      />
    ) as HTMLInputElement;
    const go = (
      // The second half of a double click was meant for the dialog before this one.
      <button type="submit" class={q.danger ? "danger" : "main"} onClick={e => e.detail > 1 && e.preventDefault()}>
        {q.button}
      </button>
    ) as HTMLButtonElement;
    const cancel = (
      <button type="button" onClick={() => dialog.close()}>
        {q.button ? "Cancel" : "Close"}
      </button>
    ) as HTMLButtonElement;
    const wrong = <p class="wrong" role="alert" hidden={true} />;
    let isReady = !q.preview,
      isPending = false;
    const allow = () => {
      go.disabled = !isReady || isPending || (!!q.name && printable(typed.value) !== printable(q.name));
      cancel.disabled = isPending && !q.isStoppable;
    };
    const refuse = (why: unknown): void => {
      if (!(why instanceof Refusal)) throw why;
      if (!dialog.open) return tell(why.text);
      if (why.isFinal) {
        isReady = false;
        say(cancel, "Close");
      }
      say(wrong, showRefusal(dialog, why));
      wrong.hidden = !wrong.textContent;
      wrong.scrollIntoView({ block: "center" });
      allow();
    };
    q.preview?.then(text => {
      isReady = !!text;
      if (text) say(go, text);
      allow();
    }, refuse);
    const stays = q.button && !q.order,
      line = command(q.line?.() ?? "");
    let carried = false;
    const dialog = (
      <dialog aria-label={q.title} data-once={!!stays}>
        <form
          method="dialog"
          onInput={() => q.line && line.to(q.line())}
          onSubmit={async e => {
            e.preventDefault();
            isPending = true;
            allow();
            wrong.hidden = true;
            clearRefusal(dialog);
            try {
              const said = await q.order?.();
              carried = true;
              if (said) tell(said);
              dialog.close();
            } catch (why) {
              isPending = false;
              refuse(why);
            } finally {
              acted();
            }
          }}
        >
          <h2>{q.title}</h2>
          {typeof q.text === "string" ? <p>{q.text}</p> : q.text}
          {q.form}
          {q.name && (
            <label>
              Type <b class="mono">{q.name}</b> to confirm{typed}
            </label>
          )}
          {q.line && <p class="as soft">CLI equivalent: {line}</p>}
          {wrong}
          <footer>
            {!stays && cancel}
            {q.button && go}
          </footer>
        </form>
      </dialog>
    ) as HTMLDialogElement;
    allow();
    holdOpen(
      dialog,
      () => !carried && (stays || cancel.disabled),
      () => {
        endRetry();
        done(carried);
      },
    );
    (
      (!q.danger && dialog.querySelector<HTMLElement>(":is(input, select, textarea):not([hidden] *)")) ||
      (stays ? dialog.querySelector("button")! : cancel)
    ).focus();
  });
}

/** Carries out an action that needs no question, and says what came of it. */
export async function perform(action: () => Promise<string>): Promise<void> {
  try {
    tell(await action());
  } catch (why) {
    if (!(why instanceof Refusal)) throw why;
    tell(why.text);
  } finally {
    acted();
  }
}

/** An action of one request. */
export const order = (path: string, what: Order, done: string): Promise<void> =>
  perform(() => ask(path, what).then(() => done));

/** Finds the id and secret in a token, also in the whole text of a key's file. */
export const keyToken = /(?:^|[\s="'])brw_([^_\s]+)_([^\s"'#]+)/;

/** Id and secret of a key, which browsers keep like name and password. Over the page, which keeps what is typed. */
export function signIn(enter: (id: string, secret: string) => Promise<void>): Promise<void> {
  return new Promise(done => {
    const id = (<input name="username" autocomplete="username" spellcheck={false} />) as HTMLInputElement,
      secret = (
        <input name="password" type="password" autocomplete="current-password" required={true} />
      ) as HTMLInputElement;
    const wrong = <p class="wrong" role="alert" hidden={true} />;
    let isSignedIn = false;
    const dialog = (
      <dialog class="sign" aria-label="Sign in">
        <form
          onSubmit={async e => {
            e.preventDefault();
            const isKey = !!id.value.trim() || keyToken.test(secret.value);
            try {
              await enter(id.value.trim(), secret.value.trim());
              isSignedIn = true;
              dialog.close();
            } catch (why) {
              if (!(why instanceof Refusal)) throw why;
              say(
                wrong,
                why.status === 401 && isKey
                  ? "The key id or secret is incorrect, or the key is no longer valid."
                  : why.status === 403 && brand.accounts && isKey
                    ? "This key does not belong to an account. Operators sign in at the admin address."
                    : why.text,
              );
              wrong.hidden = false;
              secret.select();
            }
          }}
        >
          <img src="icon.svg" alt="" width={40} height={40} />
          <h2>Sign in</h2>
          {providerButtons(text => {
            say(wrong, text);
            wrong.hidden = false;
          })}
          <label>Key id (optional){id}</label>
          <label>Secret or token{secret}</label>
          {wrong}
          <footer>
            <button type="submit" class="main">
              Sign in
            </button>
          </footer>
          <p class="soft">
            {brand.accounts
              ? "Sign in with a key for your account to see its data. The operator of this service issues keys."
              : "Create a key with burrow key create. On the node's host, you can also use the key in operator.key " +
                "in the data directory."}
            {" The token in a key's file, brw_ID_SECRET, needs no key id."}
            {brand.keystone ? " Nor does a Keystone token from openstack token issue." : ""}
          </p>
        </form>
      </dialog>
    ) as HTMLDialogElement;
    holdOpen(dialog, () => !isSignedIn, done);
    id.focus();
  });
}
