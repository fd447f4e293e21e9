// The client for the node's HTTP API, which runs console commands.

/** A failed request. */
export class Refusal extends Error {
  /**
   * @param {string} words
   * @param {number} status the HTTP status, or 0 if the node did not respond
   */
  constructor(words, status) {
    super(words);
    this.status = status;
  }
}

const PATIENCE = 15_000;
const LOGIN = '/api/login';
/** Marks requests from these pages. The header prevents CSRF and suppresses the browser's password dialog. */
const OURS = {'x-trestle': '1'};

/**
 * @param {string} path
 * @param {RequestInit} [how]
 * @returns {Promise<any>}
 */
async function ask(path, how = {}) {
  let answer;
  try {
    answer = await fetch(path, {signal: AbortSignal.timeout(PATIENCE), headers: OURS, ...how});
  } catch (silent) {
    throw new Refusal(String(silent), 0);
  }
  const told = await answer.json().catch((broken) => {
    if (answer.ok) throw new Refusal(String(broken), 0); // The response was truncated.
    return {};
  });
  if (answer.status === 401 && path.startsWith('/api/v2/')) dispatchEvent(new CustomEvent('log-in-again', {detail: told.error}));
  if (told.success === false && told.error) throw new Refusal(told.error, answer.status);
  // A check that finds a problem returns an error status with a normal result.
  if (!answer.ok && Object.keys(told).length === 0) throw new Refusal(answer.statusText, answer.status);
  return told;
}

/**
 * @param {string} path
 * @param {Record<string, unknown>} fields
 */
const send = (path, fields) =>
  ask(path, {method: 'POST', headers: {...OURS, 'content-type': 'application/json'}, body: JSON.stringify(fields)});

/** @param {string} words a command, such as `xmpp cluster status` */
const place = (words) => `/api/v2/${words.split(' ').map(encodeURIComponent).join('/')}`;

/**
 * Runs a read-only command.
 * @param {string} words
 * @param {Record<string, unknown>} [fields]
 */
export function look(words, fields = {}) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(fields)) {
    for (const each of Array.isArray(value) ? value : [value]) query.append(name, String(each));
  }
  return ask(place(words) + (query.size ? `?${query}` : ''));
}

/**
 * Runs a command with its fields in a POST body.
 * @param {string} words
 * @param {Record<string, unknown>} [fields]
 */
export const change = (words, fields = {}) => send(place(words), fields);

/** Whether the logged-in user has read-only access. */
export let onlyLooks = false;

/**
 * @typedef {{user: string, role: 'admin' | 'audit' | 'api', note?: string}} Person
 * @param {Person} person
 */
function admitted(person) {
  onlyLooks = person.role === 'audit';
  return person;
}

/** Returns the logged-in user, or null. */
export async function whoAmI() {
  const answer = await fetch(LOGIN, {headers: OURS});
  return answer.ok ? admitted(await answer.json()) : null;
}

/**
 * @param {string} user
 * @param {string} password
 */
export const logIn = async (user, password) => admitted(await send(LOGIN, {user, password}));

export const logOut = () => send('/api/logout', {});

/** Fetches the relays and a short-lived credential for them. */
export const relays = () => ask('/api/relays');
