// Shows push messages, also while no page is open. It handles no requests, and a tap only opens a page.

/**
 * @typedef {object} Message As the gateway sends it.
 * @property {string} title
 * @property {string} text
 * @property {string | null} url
 * @property {{ title: string, url: string }[]} answers
 * @property {string} tag A newer message with the same one replaces this.
 * @property {boolean} isUrgent
 */

/** These pages need no login, and are opened at the gateway that has sent them, which is known to be running. */
const LINKS_WITH_TOKEN = /^\/(a|safe)\//;

const worker = /** @type {any} */ (self);

worker.addEventListener("install", () => worker.skipWaiting());

worker.addEventListener("push", (/** @type {any} */ event) => {
  /** @type {Message} */
  const message = event.data.json();
  event.waitUntil(
    worker.registration.showNotification(message.title, {
      body: message.text,
      icon: "/ui/icons/192.png",
      tag: message.tag,
      renotify: true,
      requireInteraction: message.isUrgent,
      actions: message.answers.map(({ title }, index) => ({ action: String(index), title })),
      data: message,
    }),
  );
});

worker.addEventListener("notificationclick", (/** @type {any} */ event) => {
  /** @type {Message} */
  const message = event.notification.data;
  const link = event.action ? message.answers[Number(event.action)].url : message.url;
  event.notification.close();
  event.waitUntil(worker.clients.openWindow(pageOf(link)));
});

/**
 * The login of this browser is valid only at the address where it has subscribed.
 * @param {string | null} link
 */
function pageOf(link) {
  const url = URL.parse(link ?? "/", location.origin);
  if (!url) return "/";
  return LINKS_WITH_TOKEN.test(url.pathname) ? url.href : location.origin + url.pathname + url.search;
}
