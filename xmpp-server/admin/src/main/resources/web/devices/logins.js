// The devices that are logged in to an account with a password. The server lists them, and logs them out, through ad-hoc commands (XEP-0050).
import {UNKNOWN_BROWSER} from '../guest/browser-name.js';
import {xml} from '../guest/xmpp.js';
import {toast} from '../shared/components.js';
import {el, fill} from '../shared/dom.js';
import {formatTime, t} from '../shared/i18n.js';
import {showDialog} from '../spaces/forms.js';

const COMMANDS = 'http://jabber.org/protocol/commands', FORMS = 'jabber:x:data', DEVICES = 'urn:trestle:devices:0';
const FIELD_PREFIX = 'device:';

/**
 * @typedef {import('../guest/client.js').Client} Client
 * @typedef {{name: string, state: string, description: string, since: string}} Device `state` is `current`, `online` or `offline`
 */

/**
 * @param {Client} client
 * @param {Record<string, string | null>} attributes
 * @param {...Element} content
 */
const command = async (client, attributes, ...content) =>
  (await client.sendIq('set', client.domain, xml('command', COMMANDS, attributes, ...content))).getElementsByTagNameNS(COMMANDS, 'command')[0];

/**
 * @param {Client} client
 * @returns {Promise<Device[]>}
 */
async function listDevices(client) {
  return [...(await command(client, {node: `${DEVICES}#list`})).querySelectorAll(`field[var^="${FIELD_PREFIX}"]`)].map((field) => {
    const [state, description = '', since = ''] = [...field.children].map((value) => value.textContent ?? '');
    return {name: field.getAttribute('var')?.slice(FIELD_PREFIX.length) ?? '', state, description: description === UNKNOWN_BROWSER ? t('browser.other') : description, since};
  }).sort((one, other) => Number(other.state === 'current') - Number(one.state === 'current'));
}

/**
 * @param {Client} client
 * @param {string} name
 */
async function logOutDevice(client, name) {
  const node = `${DEVICES}#logout`, offer = await command(client, {node}), sessionid = offer.getAttribute('sessionid');
  if (offer.getAttribute('status') === 'completed') return;
  // A device that is not offered has logged out meanwhile.
  await ([...offer.querySelectorAll('option')].some((option) => option.textContent === name)
    ? command(client, {node, sessionid}, xml('x', FORMS, {type: 'submit'}, xml('field', FORMS, {var: 'devices'}, xml('value', FORMS, {}, name))))
    : command(client, {node, sessionid, action: 'cancel'}));
}

/**
 * Returns the list of devices, each other one with a button that logs it out.
 * @param {Client} client
 */
export async function loginList(client) {
  const list = el('ul');

  async function refresh() {
    fill(list, ...(await listDevices(client)).map((device) => el('li', {},
      el('div', {id: `name-${device.name}`}, el('b', {}, device.state === 'current' ? t('browser.this') : el('bdi', {}, device.description || device.name)),
        el('p', {class: 'soft small'}, t(device.state === 'offline' ? 'login.offline' : 'login.online'), device.since && ` · ${t('login.since', {time: formatTime(device.since)})}`)),
      device.state !== 'current' && el('button', {id: `revoke-${device.name}`, class: 'button little danger', type: 'button',
        'aria-describedby': `name-${device.name}`, onclick: () => confirm(device)}, t('login.end')))));
  }

  /** @param {Device} device */
  function confirm({name, description}) {
    showDialog(t('login.end.title', {name: description || name}), [el('p', {}, t('login.end.why'))], el('button', {class: 'button danger'}, t('login.end')), async () => {
      await logOutDevice(client, name);
      await refresh();
      toast(t('login.ended'));
    }, () => t('problem.server'));
  }

  await refresh();
  return el('section', {class: 'card devices'}, el('h2', {}, t('devices')), list);
}
