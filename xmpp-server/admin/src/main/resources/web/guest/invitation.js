// The dialog that invites others to a call or a space: as text, as a QR code and as a calendar file.
import {CALLS} from './admission.js';
import {calendarFile} from './calendar.js';
import {showDialog} from './controls.js';
import {xml} from './xmpp.js';
import {copy, toast} from '../shared/components.js';
import {el} from '../shared/dom.js';
import {formatNumber, t} from '../shared/i18n.js';
import {qrCode} from '../shared/qr-code.js';

const DURATIONS_MINUTES = [30, 60, 90, 120], HALF_HOUR_MILLIS = 30 * 60_000;

/**
 * @param {import('./call.js').Call} call
 * @param {string} ownLink the link by which this participant has come, on the public name. It serves as the invitation if the bridge provides none.
 */
export async function inviteToCall({client, admission, isExtended}, ownLink) {
  const {origin} = new URL(ownLink);
  const answer = isExtended ? await client.sendIq('get', admission.call, xml('invitation', CALLS, {origin})).catch(() => null) : undefined;
  if (answer === null) toast(t('join.moderate.failed'));
  else showInvitation(answer?.getElementsByTagNameNS(CALLS, 'invitation')[0] ?? xml('invitation', CALLS, {name: admission.name, link: ownLink}), origin);
}

/**
 * @param {Element} invitation the `<invitation/>` from the bridge or the server
 * @param {string} origin the public address of the join page
 */
export function showInvitation(invitation, origin) {
  if (document.querySelector('dialog[open]')) return;
  /** @param {string} name */
  const read = (name) => invitation.getAttribute(name) ?? '';
  const [link, id, passcode, name] = ['link', 'call', 'passcode', 'name'].map(read);
  const done = el('button', {class: 'button'}, t('join.done'));
  if (!link && !id) return showDialog(t('join.invite.title'), el('p', {}, t('join.invite.closed')), done);
  const page = new URL('/join', link || origin).href;
  const lines = [t('join.invite.text', {name}), link, ...(id ? ['', t(link ? 'join.invite.or-id' : 'join.invite.by-id'), page, `${t('join.id')}: ${id}`] : []),
    ...(passcode ? [`${t('join.passcode')}: ${passcode}`] : [])];
  const text = lines.join('\n').replace(/\n{3,}/, '\n\n');
  showDialog(t('join.invite.title'),
    el('div', {class: 'invitation'}, el('div', {}, ...text.split('\n').map((line) => el('p', {dir: 'auto'}, line))), read('qr') && qrCode(read('qr'), t('join.invite.qr'))),
    el('div', {class: 'actions'}, el('button', {class: 'button main', type: 'button', onclick: () => copy(text)}, t('join.invite.copy')),
      link && el('button', {class: 'button', type: 'button', onclick: () => copy(link)}, t('join.invite.copy-link'))),
    calendarFields({title: name, description: text, link: link || page}), done);
}

/** @param {{title: string, description: string, link: string}} event */
function calendarFields(event) {
  const next = new Date(Math.ceil(Date.now() / HALF_HOUR_MILLIS) * HALF_HOUR_MILLIS);
  const start = el('input', {id: 'start', type: 'datetime-local', value: new Date(next.getTime() - next.getTimezoneOffset() * 60_000).toISOString().slice(0, 16)});
  const duration = el('select', {id: 'duration'}, ...DURATIONS_MINUTES.map((minutes) =>
    el('option', {value: minutes, selected: minutes === 60}, formatNumber(minutes, {style: 'unit', unit: 'minute', unitDisplay: 'short'}))));
  const save = () => {
    if (Number.isNaN(Date.parse(start.value))) return toast(t('join.invite.no-start'));
    const file = calendarFile({...event, start: new Date(start.value), minutes: Number(duration.value)});
    const url = URL.createObjectURL(new Blob([file], {type: 'text/calendar'}));
    el('a', {href: url, download: `${event.title}.ics`}).click();
    setTimeout(() => URL.revokeObjectURL(url), 60_000);
  };
  return el('div', {class: 'calendar'}, el('div', {class: 'field'}, el('label', {for: 'start'}, t('join.invite.start')), start),
    el('div', {class: 'field'}, el('label', {for: 'duration'}, t('join.invite.duration')), duration),
    el('button', {class: 'button', type: 'button', onclick: save}, t('join.invite.calendar')));
}
