// Exchanges the facts of the network check with the cluster, whose doctor uses them as evidence from outside.

const TIMEOUT_MILLIS = 15_000;
/** Marks requests from these pages, which prevents CSRF. */
const HEADERS = {'x-trestle': '1'};

/** @typedef {'accepted' | 'inside' | 'anonymous' | 'failed'} Submission */

/**
 * Returns whether the cluster regards an address as outside its firewall.
 * @param {string} address
 * @returns {Promise<boolean>}
 */
export async function isOutside(address) {
  const answer = await fetch(`/api/relays?address=${encodeURIComponent(address)}`, {headers: HEADERS, signal: AbortSignal.timeout(TIMEOUT_MILLIS)});
  if (!answer.ok) throw new Error(answer.statusText);
  return (await answer.json()).outside === true;
}

/**
 * Reports the results. The cluster accepts them only from an administrator.
 * @param {import('./summary.js').Attempt[]} attempts
 * @param {import('./range.js').PortSample[]} samples
 * @param {string} address
 * @param {number} millis the duration of the check
 * @returns {Promise<Submission>}
 */
export async function submit(attempts, samples, address, millis) {
  const listeners = attempts.map(({host, kind, port, outcome}) => `${host} ${kind} ${port} ${outcome?.cause === 'silent' ? 'silent' : 'answered'}`);
  const relayPorts = samples.map(({host, port, open}) => `${host} ${port} ${open ? 'open' : 'blocked'}`);
  const answer = await fetch('/api/relays/report', {method: 'POST', signal: AbortSignal.timeout(TIMEOUT_MILLIS),
    headers: {...HEADERS, 'content-type': 'application/json'}, body: JSON.stringify({address, millis: Math.round(millis), listeners, relayPorts})});
  if (answer.ok) return 'accepted';
  return answer.status === 401 || answer.status === 403 ? 'anonymous' : 'failed';
}
