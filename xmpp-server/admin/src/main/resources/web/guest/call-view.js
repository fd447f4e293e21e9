// The page during a call. It assembles the stage, the side panel and the controls, and plays the sound.
import {Alerts, alertSwitch} from './alerts.js';
import {button, deviceButton, deviceSelectors, icon, screenButton, showDialog} from './controls.js';
import {keepScreenAwake} from './handheld.js';
import {inviteToCall} from './invitation.js';
import {KINDS} from './local-media.js';
import {leaveOrHandOver} from './moderation.js';
import {showNotices} from './notices.js';
import {admissionButtons, identityMark} from './people-view.js';
import {guardReload} from './reload-guard.js';
import {listenForShortcuts, shortcutHelp} from './shortcuts.js';
import {SidePanel} from './side-panel.js';
import {Speakers} from './speakers.js';
import {Stage} from './stage.js';
import {el, fill, fillIfChanged} from '../shared/dom.js';
import {formatNumber, t} from '../shared/i18n.js';

/** The delay before the status of a lost connection becomes a notice on the stage. A failover usually finishes sooner. */
const NOTICE_DELAY_MILLIS = 2_000;

export class CallView {
  #end = new AbortController();
  #speakers = new Speakers();
  #status = el('span', {class: 'link', role: 'status'});
  #locked = el('span', {class: 'locked'}, icon('lock'), el('span', {class: 'label'}, t('join.locked')));
  #placeholder = el('div', {class: 'middle'});
  #banners = {lost: el('div', {class: 'over'}), blocked: el('div', {class: 'over'}), elsewhere: el('div', {class: 'over'}),
    interrupted: el('div', {class: 'over', role: 'status'}), waiting: el('div', {class: 'over'})};
  #hand = button('hand', t('join.hand'), () => { this.#call.hand = !this.#call.hand; });
  /** Since when the connection has been lost, or 0. */
  #lostSince = 0;
  #call;
  #sound;
  #stage;
  #panel;
  #toggles;
  #screen;
  #invite;
  #title;

  /**
   * @param {HTMLElement} page
   * @param {import('./call.js').Call} call
   * @param {{link: string, sound: import('./tab-sound.js').TabSound, leave: (successor?: string) => void}} options `link` is the link by which
   *     the participant has come
   */
  constructor(page, call, {link, sound, leave}) {
    const {signal} = this.#end, {own, admission} = call;
    this.#call = call;
    this.#sound = sound;
    this.#invite = () => inviteToCall(call, link);
    const stage = this.#stage = new Stage(call, this.#placeholder, signal), panel = this.#panel = new SidePanel(call, signal);
    const microphone = deviceButton(own, 'audio', signal), camera = deviceButton(own, 'video', signal), screen = this.#screen = screenButton(own, signal);
    const inviteToggle = el('button', {class: 'toggle', type: 'button', title: t('join.invite'), onclick: this.#invite}, icon('invite'), el('span', {class: 'label'}, t('join.invite')));
    const settings = button('choose', t('join.devices'), () => {
      const closed = new AbortController();
      showDialog(t('join.devices'), deviceSelectors(own, closed.signal), alertSwitch(), shortcutHelp(shortcuts), el('button', {class: 'button main'}, t('join.done')))
        .addEventListener('close', () => closed.abort());
    });
    /** @type {import('./shortcuts.js').Shortcut[]} */
    const shortcuts = [
      {key: 'm', label: t('join.microphone'), control: microphone}, {key: 'v', label: t('join.camera'), control: camera},
      {key: 'd', label: t('join.screen'), control: screen}, {key: 'r', label: t('join.hand'), control: this.#hand},
      {key: 'c', label: t('join.chat'), control: panel.toggles.chat}, {key: 'p', label: t('join.people'), control: panel.toggles.people},
      {key: 'w', label: t('join.speaker-view'), control: stage.viewToggle}, {key: '?', label: t('join.devices'), control: settings}];
    listenForShortcuts(shortcuts, own, signal);
    this.#toggles = el('div', {class: 'toggles'}, stage.viewToggle, inviteToggle, panel.toggles.people, panel.toggles.chat);
    const title = this.#title = el('h1', {class: 'cut', tabindex: '-1', title: admission.name}, el('bdi', {}, admission.name));
    fill(page, el('main', {class: 'call'},
      el('header', {class: 'head'}, el('div', {class: 'about'}, title, this.#status), this.#locked, this.#toggles),
      el('div', {class: 'body'}, el('div', {class: 'banners'}, ...Object.values(this.#banners)), stage.element, panel.element),
      showNotices(call, new Alerts(call, sound, signal), () => panel.open === 'chat', signal),
      el('footer', {class: 'controls'}, microphone, camera, screen, this.#hand, settings, button('leave', t('join.leave'), () => leaveOrHandOver(call, leave)))));
    title.focus();
    keepScreenAwake(signal);
    guardReload(call.client, signal);
    for (const source of [call, sound, this.#speakers]) source.addEventListener('change', () => this.#update(), {signal});
    for (const type of ['click', 'keydown']) addEventListener(type, () => this.#speakers.unblock(), {signal});
    this.#update();
  }

  #update() {
    const {people, media, own, isWaiting, isExtended, locked, hand, unreachable} = this.#call, focused = document.activeElement;
    // A participant who is shown as muted stays silent even if its page keeps sending.
    this.#speakers.play([...(this.#sound.isHere ? people : [])].flatMap(([jid, {audible, sharesScreen}]) => {
      const {microphone, 'screen-audio': screenAudio} = media?.remote(jid)?.tracks ?? {};
      return [...(microphone ? [{track: microphone, muted: !audible}] : []), ...(screenAudio && sharesScreen ? [{track: screenAudio, muted: false}] : [])];
    }), own.intent.speaker);
    this.#locked.hidden = !locked;
    this.#toggles.hidden = isWaiting;
    this.#hand.hidden = isWaiting || !isExtended;
    this.#hand.setAttribute('aria-pressed', String(hand));
    if (this.#screen) this.#screen.hidden = isWaiting && !own.isSharing;
    this.#placeholder.hidden = people.size > 0 || own.isSharing;
    const alone = unreachable ? 'join.unreachable' : 'join.alone';
    fillIfChanged(this.#placeholder, [isWaiting, unreachable], () => (isWaiting ? [el('h2', {}, t('join.wait')), el('p', {}, t('join.wait.why'))]
      : [el('h2', {}, t(alone, {name: unreachable})), el('p', {}, t(`${alone}.why`)), el('button', {class: 'button', type: 'button', onclick: this.#invite}, t('join.invite.title'))]));
    this.#showStatus();
    this.#showBanners();
    this.#panel.update();
    this.#stage.update();
    // A button disappears with its guest or participant, and the keyboard would have to start again at the top of the page.
    if (focused && !focused.isConnected && document.activeElement === document.body) {
      if (this.#panel.open === 'people') this.#panel.focus();
      else this.#title.focus();
    }
  }

  #showStatus() {
    const {people, health: {summary, own, others, jid}} = this.#call;
    const quality = summary === 'own' ? own : others.get(jid), name = people.get(jid)?.name ?? '';
    const words = summary === 'none' ? '' : t(['own', 'other', 'between'].includes(summary) ? `join.link.${summary}.${quality}` : `join.link.${summary}`, {name});
    this.#status.className = `link ${summary === 'none' ? '' : summary === 'good' ? 'good' : 'poor'}`;
    fillIfChanged(this.#status, words, () => [words && el('span', {class: 'cut'}, words)]);
    this.#lostSince = summary === 'reconnecting' ? this.#lostSince || performance.now() : 0;
  }

  #showBanners() {
    const call = this.#call, {lost, blocked, elsewhere, interrupted, waiting} = this.#banners, [first] = call.waiting, more = call.waiting.length - 1;
    lost.hidden = !this.#lostSince || performance.now() - this.#lostSince < NOTICE_DELAY_MILLIS;
    fillIfChanged(lost, '', () => [el('span', {}, el('b', {}, t('join.lost')), t('join.lost.why'))]);
    blocked.hidden = !this.#speakers.isBlocked;
    // Any click starts the sound.
    fillIfChanged(blocked, '', () => [el('span', {}, t('join.sound.blocked')), el('button', {class: 'button little', type: 'button'}, t('join.sound.start'))]);
    elsewhere.hidden = this.#sound.isHere;
    fillIfChanged(elsewhere, '', () => [el('span', {}, t('join.sound.elsewhere')),
      el('button', {class: 'button little', type: 'button', onclick: () => this.#sound.take()}, t('join.sound.here'))]);
    const taken = KINDS.find((kind) => call.own.isInterrupted(kind));
    interrupted.hidden = !taken;
    fillIfChanged(interrupted, taken ?? '', () => [taken && el('span', {}, el('b', {}, t(`join.${taken}.interrupted`)), t('join.interrupted.why'))]);
    waiting.hidden = !first || this.#panel.open === 'people';
    fillIfChanged(waiting, [first, more], () => (first ? [
      el('span', {}, el('b', {}, t('join.waiting.one', {name: first.name})),
        el('span', {class: 'marks'}, identityMark(first), more > 0 && t('join.waiting.more', {count: formatNumber(more)}))),
      el('span', {class: 'actions'}, ...admissionButtons(call, first, 'banner'))] : []));
  }

  close() {
    this.#end.abort();
    this.#speakers.play([], '');
  }
}
