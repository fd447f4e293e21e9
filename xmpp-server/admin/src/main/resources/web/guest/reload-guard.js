// Warns before a reload that would end the call, because the address of the page does not answer. Its server may have failed.
// After a change of network, Firefox also sends requests over dead connections for some seconds, and a reload would hang.
import {toast} from '../shared/components.js';
import {t} from '../shared/i18n.js';

const CHECK_MILLIS = 5_000;

/**
 * @param {import('./client.js').Client} client
 * @param {AbortSignal} signal aborted when the call ends
 */
export function guardReload(client, signal) {
  let isUnreachable = false, hasWarned = false, isConnected = true;

  /** A name with several addresses still leads to a server, so only a request can tell. */
  async function check() {
    isUnreachable = !await fetch('/join', {method: 'HEAD', cache: 'no-store', signal: AbortSignal.timeout(CHECK_MILLIS)}).then(({ok}) => ok, () => false);
    if (signal.aborted) return;
    if (isUnreachable && isConnected && !hasWarned) toast(t('join.no-reload'));
    hasWarned = isUnreachable && (isConnected || hasWarned);
    clearTimeout(timer);
    if (isUnreachable) timer = setTimeout(check, CHECK_MILLIS);
  }

  let timer = 0;
  client.addEventListener('disconnected', () => {
    isConnected = false;
    isUnreachable = true;
  }, {signal});
  for (const type of ['resumed', 'replaced']) {
    client.addEventListener(type, () => {
      isConnected = true;
      check();
    }, {signal});
  }
  addEventListener('beforeunload', (event) => isUnreachable && event.preventDefault(), {signal});
  signal.addEventListener('abort', () => clearTimeout(timer));
}
