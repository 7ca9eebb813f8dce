// The state of the page that is shown. All of it is in the URL, so that links can be shared:
// #/topics/orders/messages?from=oldest

import { ApiError, call } from "./api.js";
import { h, patch } from "./dom.js";
import { errorBox } from "./widgets.js";

/** @import {Params, Session} from "./api.js" */
/** @import {Content} from "./dom.js" */
/** @typedef {{node: HTMLElement, errors: HTMLElement, refresh: () => void}} Live `errors` is a part of `node` that a page may place elsewhere. */

export const DEFAULT_POLL_MS = 3000;
// A slow request is repeated less often, which limits the load on a large cluster.
const PAUSE_PER_REQUEST_TIME = 3;

/**
 * @param {string[]} path
 * @param {Record<string, string>} query
 */
export function href(path, query = {}) {
  const search = new URLSearchParams(query).toString();
  return `#/${path.map((part) => encodeURIComponent(part)).join("/")}${search ? "?" : ""}${search}`;
}

/** @param {string} part */
function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/**
 * Resolves after `ms`, and then only once the tab is visible.
 * @param {number} ms
 */
export async function pause(ms) {
  await new Promise((resolve) => setTimeout(resolve, ms));
  if (!document.hidden) return;
  await new Promise((resolve) =>
    document.addEventListener("visibilitychange", resolve, { once: true }),
  );
}

/**
 * Whether the same request would fail again. Each denied one adds a line to the audit log.
 * @param {unknown} error
 */
export function isPermanent(error) {
  return !(error instanceof ApiError) || [400, 401, 403].includes(error.status);
}

export class View {
  /**
   * @param {string} hash
   * @param {Session} session
   * @param {AbortSignal} signal aborted when the user leaves the page
   */
  constructor(hash, session, signal) {
    const [path, ...search] = hash.replace(/^#\/?/, "").split("?");
    this.path = path.split("/").map(decode);
    this.query = new URLSearchParams(search.join("?"));
    this.canWrite = !session.read_only;
    this.internalTopics = session.internal_topics;
    this.signal = signal;
  }

  /**
   * A query parameter, or undefined if it is empty.
   * @param {string} name
   */
  get(name) {
    return this.query.get(name) || undefined;
  }

  /**
   * Changes query parameters without reloading the page. An empty value removes one.
   * @param {Record<string, string>} changes
   */
  set(changes) {
    if (this.signal.aborted) return;
    for (const [name, value] of Object.entries(changes)) {
      if (value === "") this.query.delete(name);
      else this.query.set(name, value);
    }
    history.replaceState(null, "", href(this.path, Object.fromEntries(this.query)));
  }

  /**
   * @param {string} name
   * @param {Params} params
   */
  call(name, params = {}) {
    return call(name, params, this.signal);
  }

  /**
   * An element that reloads its content. After an error it keeps the last content, marked as stale.
   * @template Data
   * @param {() => Promise<Data>} load
   * @param {(data: Data) => Content} render
   * @param {number | (() => number)} interval milliseconds
   * @returns {Live}
   */
  live(load, render, interval = DEFAULT_POLL_MS) {
    const errors = h("div");
    const content = h("div", { class: "stack" }, h("p", { class: "loading" }, "Loading…"));
    const node = h("div", { class: "stack", "aria-busy": "true" }, errors, content);
    let newest = 0;
    let loaded = false;
    const poll = async () => {
      const turn = ++newest;
      const isCurrent = () => turn === newest && !this.signal.aborted;
      while (isCurrent()) {
        const started = performance.now();
        let wait;
        try {
          const data = await load();
          if (!isCurrent()) return;
          const wanted = typeof interval === "number" ? interval : interval();
          wait =
            wanted === 0
              ? 0
              : Math.max(wanted, (performance.now() - started) * PAUSE_PER_REQUEST_TIME);
          loaded = true;
          patch(errors);
          patch(content, render(data));
          content.classList.remove("stale");
        } catch (error) {
          if (!isCurrent()) return;
          patch(errors, errorBox(error));
          if (!loaded) patch(content);
          content.classList.add("stale");
          if (isPermanent(error)) return;
          wait = DEFAULT_POLL_MS;
        } finally {
          if (isCurrent()) node.removeAttribute("aria-busy");
        }
        await pause(wait);
      }
    };
    // Returns nothing: the promise of poll() lasts as long as the page.
    const refresh = () => void poll();
    refresh();
    return { node, errors, refresh };
  }
}
