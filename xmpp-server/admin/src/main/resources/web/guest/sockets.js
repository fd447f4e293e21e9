// Opens a WebSocket to the first of several servers that answers.

/** The head start of each server over the next one, in milliseconds (RFC 8305 5). */
const ATTEMPT_DELAY_MILLIS = 250;

/**
 * Tries the hosts in order without waiting for earlier attempts, because a browser takes minutes to give up on a host that does not
 * answer. The other attempts are abandoned when one succeeds.
 * @param {string[]} hosts with their ports
 * @param {number} timeoutMillis
 * @returns {Promise<{socket: WebSocket, host: string}>}
 */
export function openFirst(hosts, timeoutMillis) {
  return new Promise((resolve, reject) => {
    const settled = new AbortController(), {signal} = settled;
    /** @type {WebSocket[]} */
    const sockets = [];
    let remaining = hosts.length, delay = 0;

    /** @param {WebSocket | null} socket the one that has opened */
    const finish = (socket) => {
      settled.abort();
      clearTimeout(delay);
      clearTimeout(timeout);
      for (const other of sockets) if (other !== socket) other.close();
      if (socket) resolve({socket, host: hosts[sockets.indexOf(socket)]});
      else reject(new Error('no server accepted the connection'));
    };
    const timeout = setTimeout(() => finish(null), timeoutMillis);

    const tryNext = () => {
      clearTimeout(delay);
      if (sockets.length === hosts.length) return;
      const socket = new WebSocket(`${location.protocol === 'https:' ? 'wss' : 'ws'}://${hosts[sockets.length]}/xmpp-websocket`, 'xmpp');
      sockets.push(socket);
      socket.addEventListener('open', () => finish(socket), {signal});
      socket.addEventListener('close', () => (--remaining ? tryNext() : finish(null)), {signal});
      delay = setTimeout(tryNext, ATTEMPT_DELAY_MILLIS);
    };
    tryNext();
  });
}
