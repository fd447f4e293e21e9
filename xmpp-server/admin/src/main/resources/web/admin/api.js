// The client for the node's HTTP API, which runs console commands.
import {english, qualifyCommands} from '../shared/components.js';
import {t} from '../shared/i18n.js';
import {prepareLogin} from '../shared/logout.js';

/** A failed request. */
export class ApiError extends Error {
  /**
   * @param {string} message the node's explanation, in English; empty if it has none for the operator
   * @param {number} status the HTTP status, or 0 if the node did not respond
   * @param {boolean} [isPreview] whether the command has only shown what it would change
   */
  constructor(message, status, isPreview = false) {
    super(message);
    this.status = status;
    this.isPreview = isPreview;
  }
}

/**
 * Returns the explanation of a failure. The text of an exception goes to the browser's console, and never to the page.
 * @param {unknown} error
 * @param {string} [noResponse] the explanation if the node did not respond
 */
export function explain(error, noResponse = t('load.no-response')) {
  if (!(error instanceof ApiError)) {
    console.error(error);
    return t('page.failed');
  }
  if (error.status === 0) return noResponse;
  return error.message ? english(qualifyCommands(error.message)) : t('load.unexplained', {status: error.status});
}

const TIMEOUT_MILLIS = 15_000;
/** This is longer than the node waits for a commit, so that the node's own error message arrives first. */
const CHANGE_TIMEOUT_MILLIS = 70_000;
/** A larger text file is sent as text, because base64 would use up a quarter of the node's limit for a request. */
const MAX_BASE64_BYTES = 1 << 20;
const LOGIN = '/api/login';
/** Marks requests from these pages. The header prevents CSRF and suppresses the browser's password dialog. */
const CSRF_HEADER = {'x-trestle': '1'};
/** The response header that tells apart the reasons for one status. */
const REASON_HEADER = 'x-trestle-reason';
/** The words by which the node's warning about outdated data is recognized. */
const LAST_KNOWN = 'its last known state';
/** @type {WeakMap<object, string[]>} */
const notes = new WeakMap();

/**
 * Returns the warnings that a command printed in addition to its result.
 * @param {any} result
 */
export const notesOf = (result) => notes.get(result) ?? [];

/** @typedef {(command: string, fields?: Record<string, unknown>) => Promise<any>} Query */
/**
 * @template T
 * @typedef {object} Reading data together with how current it is
 * @property {T} data
 * @property {string} lastKnown the node's warning if the data is only what it last knew, because it cannot reach a quorum; otherwise empty
 * @property {string[]} notes the other warnings of all queries
 */

/**
 * Loads data with any number of queries. Whatever `load` derives from their results, their warnings stay with it.
 * @template T
 * @param {(query: Query) => T | Promise<T>} load
 * @returns {Promise<Reading<T>>}
 */
export async function read(load) {
  /** @type {string[]} */
  const received = [];
  const data = await load(async (command, fields) => {
    const result = await query(command, fields);
    received.push(...notesOf(result));
    return result;
  });
  const all = [...new Set([...received, ...notesOf(data)])];
  return {data, lastKnown: all.find((note) => note.includes(LAST_KNOWN)) ?? '', notes: all.filter((note) => !note.includes(LAST_KNOWN))};
}

/**
 * @param {string} path
 * @param {RequestInit} [options]
 * @returns {Promise<any>}
 */
async function request(path, options = {}) {
  let response;
  try {
    response = await fetch(path, {signal: AbortSignal.timeout(TIMEOUT_MILLIS), headers: CSRF_HEADER, ...options});
  } catch {
    throw new ApiError('', 0);
  }
  const result = await response.json().catch(() => {
    if (response.ok) throw new ApiError('', 0); // The response was truncated.
    return {};
  });
  const reason = response.headers.get(REASON_HEADER);
  if (response.status === 401 && path.startsWith('/api/v2/')) dispatchEvent(new CustomEvent('log-in-again', {detail: reason ?? 'expired'}));
  if (result.success === false && result.error) throw new ApiError(result.code === 'internal' ? '' : result.error, response.status, reason === 'preview');
  // A check that finds a problem returns an error status with a normal result.
  if (!response.ok && Object.keys(result).length === 0) throw new ApiError('', response.status);
  notes.set(result, response.headers.get('x-trestle-note')?.split(',').map((note) => decodeURIComponent(note.trim())) ?? []);
  return result;
}

/**
 * @param {string} path
 * @param {Record<string, unknown>} fields
 */
const post = (path, fields, timeoutMillis = TIMEOUT_MILLIS) =>
  request(path, {method: 'POST', headers: {...CSRF_HEADER, 'content-type': 'application/json'}, body: JSON.stringify(fields), signal: AbortSignal.timeout(timeoutMillis)});

/** @param {string} command a command, such as `xmpp cluster status` */
const commandPath = (command) => `/api/v2/${command.split(' ').map(encodeURIComponent).join('/')}`;

/**
 * Runs a read-only command.
 * @param {string} command
 * @param {Record<string, unknown>} [fields]
 */
export function query(command, fields = {}) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(fields)) {
    if (value === undefined) continue;
    for (const each of Array.isArray(value) ? value : [value]) query.append(name, String(each));
  }
  return request(commandPath(command) + (query.size ? `?${query}` : ''));
}

/**
 * Runs a command with its fields in a POST body.
 * @param {string} command
 * @param {Record<string, unknown>} [fields]
 */
export const execute = (command, fields = {}, timeoutMillis = CHANGE_TIMEOUT_MILLIS) => post(commandPath(command), fields, timeoutMillis);

/**
 * Returns the value of a field that uploads a file. The node receives the same bytes in either form.
 * @param {File} file
 * @returns {Promise<string>}
 */
export async function fileContent(file) {
  if (file.size > MAX_BASE64_BYTES) {
    const text = new TextDecoder('utf-8', {ignoreBOM: true}).decode(await file.arrayBuffer());
    if (text.includes('\n') && !text.includes('\uFFFD') && !text.includes('\0')) return text;
  }
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(`data:;name=${file.name.replace(/[;,/\\\s]/g, '_')};base64,${String(reader.result).split(',')[1] ?? ''}`);
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(file);
  });
}

/** Whether the logged-in user has read-only access. */
export let readOnly = false;
/** The name or the address of the logged-in user. */
export let ownAccount = '';

/**
 * @typedef {{user: string, role: 'admin' | 'audit' | 'api', note?: string}} Person
 * @param {Person} person
 */
function rememberRole(person) {
  readOnly = person.role === 'audit';
  ownAccount = person.user;
  return person;
}

/** Returns the logged-in user, or null. */
export async function currentUser() {
  const answer = await fetch(LOGIN, {headers: CSRF_HEADER});
  return answer.ok ? rememberRole(await answer.json()) : null;
}

/**
 * @param {string} user
 * @param {string} password
 */
export async function logIn(user, password) {
  prepareLogin();
  return rememberRole(await post(LOGIN, {user, password}));
}

export const fetchCommands = () => request('/commands.json');

/** Fetches the relays and a short-lived credential for them. */
export const fetchRelays = () => request('/api/relays');
