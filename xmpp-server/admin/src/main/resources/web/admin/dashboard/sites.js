// The dashboard's card that shows what happens if a site fails.
import {el, fillIfChanged} from '../../shared/dom.js';
import {statusBadge} from '../../shared/components.js';
import {formatList, formatNumber, t} from '../../shared/i18n.js';
import {query} from '../api.js';
import {unknownBadge} from '../unknown.js';

/**
 * @typedef {{here: number, elsewhere: number, left: number}} Spread
 *
 * @typedef {object} Failure
 * @property {'continues' | 'takeover' | 'stops'} outcome
 * @property {boolean} survives
 * @property {number} votersLeft
 * @property {number} votersNeeded
 * @property {string[]} nodesWithoutRemoteStandby
 * @property {number} filesOnlyHere
 * @property {Spread} relays
 * @property {Spread} edges
 * @property {Spread} bridges
 * @property {{subject: string, survives: boolean}[]} effects
 *
 * @typedef {{site: string, members: {name: string, up: boolean}[], drained: boolean, ifItFails: Failure}} Site
 * @typedef {{sites: Site[], preferred: string | null}} SiteStatus `site status`
 */

/** The node counts all uploaded files for each answer, so this card is updated less often than the others. */
const POLL_MILLIS = 10_000;

/** Creates the card. It is hidden, and asks for nothing, until `update` reports members that have a site. */
export function sitesCard() {
  const body = el('div', {class: 'sites'});
  const element = el('section', {class: 'card', hidden: true},
    el('header', {}, el('h2', {}, t('sites')), el('a', {class: 'small', href: '#/do/site/status'}, t('all'))), body);
  let shownLayout = '';
  let due = 0;

  /**
   * @param {import('../api-types.js').Peer[]} peers
   * @param {boolean} hasQuorum
   */
  async function update(peers, hasQuorum) {
    element.hidden = !peers.some((peer) => peer.site);
    const layout = JSON.stringify([hasQuorum, peers.map((peer) => [peer.site, peer.up])]);
    if (element.hidden || (layout === shownLayout && Date.now() < due)) return;
    shownLayout = layout;
    due = Date.now() + POLL_MILLIS;
    /** @type {SiteStatus | null} */
    const status = await query('site status').catch(() => null);
    const parts = status ? status.sites.map((site) => render(site, status.preferred, hasQuorum)) : [el('p', {class: 'soft'}, t('sites.failed'))];
    fillIfChanged(body, parts.map((part) => part.textContent), () => parts);
  }

  return {element, update};
}

/**
 * @param {Site} site
 * @param {string | null} preferred
 * @param {boolean} hasQuorum without it, a site that is unreachable may be the one that serves
 */
function render({site, members, drained, ifItFails}, preferred, hasQuorum) {
  const down = members.every((member) => !member.up);
  const sign = ifItFails.outcome !== 'continues' ? 'stop' : ifItFails.survives ? 'well' : 'care';
  return el('div', {},
    el('h3', {}, el('bdi', {}, site), ' ', site === preferred && el('span', {class: 'badge rest'}, t('site.preferred')),
      ' ', drained && el('span', {class: 'badge rest'}, t('role.draining'))),
    el('p', {class: 'small soft'}, formatList(members.map((member) => member.name))),
    el('p', {}, !hasQuorum ? unknownBadge() : down ? statusBadge('stop', t('site.down')) : statusBadge(sign, t(`site.${ifItFails.outcome}`))),
    hasQuorum && !down && el('dl', {class: 'small'}, ...ifItFails.effects.map(({subject, survives}) => {
      const [name, text] = describe(subject, ifItFails);
      return el('div', {}, el('dt', {}, name), el('dd', {}, survives ? text : statusBadge('care', text)));
    })));
}

/**
 * Returns the name of an effect's subject, and what happens to it.
 * @param {string} subject
 * @param {Failure} failure
 * @returns {[string, string]}
 */
function describe(subject, failure) {
  /** @param {Spread} spread */
  const remaining = ({here, elsewhere, left}) => t('site.left', {left, total: here + elsewhere});
  switch (subject) {
    case 'quorum': return [t('fact.quorum'), t('site.quorum', {left: failure.votersLeft, needed: failure.votersNeeded})];
    case 'sessions': return [t('sessions'), failure.outcome !== 'continues' ? t('site.sessions.end')
      : failure.nodesWithoutRemoteStandby.length ? t('site.sessions.some', {nodes: formatList(failure.nodesWithoutRemoteStandby)}) : t('site.sessions.resume')];
    case 'uploads': return [t('site.uploads'), failure.filesOnlyHere ? t('site.uploads.lost', {count: formatNumber(failure.filesOnlyHere)}) : t('site.uploads.safe')];
    case 'relays': return [t('relays'), remaining(failure.relays)];
    case 'edges': return [t('edges'), remaining(failure.edges)];
    default: return [t('bridges'), remaining(failure.bridges)];
  }
}
