// Converts between SDP and Jingle (XEP-0166, 0167, 0176, 0293, 0294, 0320, 0338).
import {xml} from './xmpp.js';

export const JINGLE = 'urn:xmpp:jingle:1';
const RTP = 'urn:xmpp:jingle:apps:rtp:1';
const FEEDBACK = 'urn:xmpp:jingle:apps:rtp:rtcp-fb:0';
const EXTENSIONS = 'urn:xmpp:jingle:apps:rtp:rtp-hdrext:0';
const ICE = 'urn:xmpp:jingle:transports:ice-udp:1';
const DTLS = 'urn:xmpp:jingle:apps:dtls:0';
const GROUP = 'urn:xmpp:jingle:apps:grouping:0';
const SENDERS = {sendrecv: 'both', sendonly: 'initiator', recvonly: 'responder', inactive: 'none'};
/** Received values are copied into SDP tokens and lines, so they must not contain separators. */
const WORD = /^[\x21-\x7e]+$/;
const LINE = /^[\x20-\x7e]*$/;

/**
 * @param {string} section
 * @param {string} name
 * @returns {string[]} the values of all attributes of this name
 */
const all = (section, name) => section.split('\r\n').filter((line) => line.startsWith(`a=${name}:`)).map((line) => line.slice(name.length + 3));

/**
 * Returns a lookup of attributes in a media section, with the session level as the fallback.
 * @param {string} section
 * @param {string} head
 */
const first = (section, head) => (/** @type {string} */ name) => all(section, name)[0] ?? all(head, name)[0] ?? '';

/**
 * Converts SDP to one content element per media section, plus their group.
 * @param {string} sdp
 * @param {boolean} initiates whether the SDP is the initiator's
 */
export function toJingle(sdp, initiates) {
  const [head, ...media] = sdp.split(/\r\n(?=m=)/);
  const contents = media.map((section) => content(section, head, initiates));
  const names = all(head, 'group').find((group) => group.startsWith('BUNDLE '))?.split(' ').slice(1) ?? [];
  return [...contents, xml('group', GROUP, {semantics: 'BUNDLE'}, ...names.map((name) => xml('content', GROUP, {name})))];
}

/**
 * @param {string} section
 * @param {string} head
 * @param {boolean} initiates
 */
function content(section, head, initiates) {
  const [kind, , , ...formats] = section.slice(2, section.indexOf('\r\n')).split(' ');
  const one = first(section, head);
  const description = xml('description', RTP, {media: kind});
  for (const id of formats) {
    const [name, clockrate, channels] = (all(section, 'rtpmap').find((line) => line.startsWith(`${id} `))?.slice(id.length + 1) ?? '').split('/');
    if (!name) continue;
    const type = xml('payload-type', RTP, {id, name, clockrate, channels});
    for (const line of all(section, 'fmtp')) {
      if (!line.startsWith(`${id} `)) continue;
      for (const part of line.slice(id.length + 1).split(';')) {
        const at = part.indexOf('=');
        type.append(xml('parameter', RTP, {name: at < 0 ? '' : part.slice(0, at).trim(), value: part.slice(at + 1).trim()}));
      }
    }
    for (const line of all(section, 'rtcp-fb')) {
      const [of, what, subtype] = line.split(' ');
      if (of === id) type.append(xml('rtcp-fb', FEEDBACK, {type: what, subtype}));
    }
    description.append(type);
  }
  for (const line of all(section, 'extmap')) {
    const [id, uri] = line.split(' ');
    description.append(xml('rtp-hdrext', EXTENSIONS, {id: id.split('/')[0], uri}));
  }
  description.append(xml('rtcp-mux', RTP));
  const way = /** @type {(keyof typeof SENDERS)[]} */ (Object.keys(SENDERS)).find((each) => section.includes(`\r\na=${each}`)) ?? 'sendrecv';
  const own = initiates ? SENDERS[way] : {initiator: 'responder', responder: 'initiator', both: 'both', none: 'none'}[SENDERS[way]];
  return xml('content', JINGLE, {creator: 'initiator', name: one('mid'), senders: own}, description, transport(one));
}

/** @param {(name: string) => string} one looks up an SDP attribute */
function transport(one) {
  const [hash, print] = one('fingerprint').split(' ');
  return xml('transport', ICE, {ufrag: one('ice-ufrag'), pwd: one('ice-pwd')}, xml('fingerprint', DTLS, {hash, setup: one('setup')}, print ?? ''));
}

/**
 * @param {Element} of
 * @param {string} name
 */
function word(of, name) {
  const value = of.getAttribute(name) ?? '';
  if (value && !WORD.test(value)) throw new Error(`${name} is no word`);
  return value;
}

/**
 * @param {Element} jingle
 * @param {boolean} initiates whether the initiator sent it
 */
export function toSdp(jingle, initiates) {
  const contents = [...jingle.children].filter((each) => each.localName === 'content');
  const lines = ['v=0', 'o=- 1 2 IN IP4 127.0.0.1', 's=-', 't=0 0', `a=group:BUNDLE ${contents.map((each) => word(each, 'name')).join(' ')}`, 'a=ice-options:trickle'];
  for (const each of contents) lines.push(...section(each, initiates));
  if (!lines.every((line) => LINE.test(line))) throw new Error('a line has signs that no description has');
  return `${lines.join('\r\n')}\r\n`;
}

/**
 * @param {Element} part
 * @param {boolean} initiates
 */
function section(part, initiates) {
  const description = part.getElementsByTagNameNS(RTP, 'description')[0];
  const transport = part.getElementsByTagNameNS(ICE, 'transport')[0];
  const print = transport.getElementsByTagNameNS(DTLS, 'fingerprint')[0];
  const types = [...description.getElementsByTagNameNS(RTP, 'payload-type')];
  const senders = word(part, 'senders') || 'both';
  const sends = senders === 'both' || senders === (initiates ? 'initiator' : 'responder');
  const hears = senders === 'both' || senders === (initiates ? 'responder' : 'initiator');
  const lines = [
    `m=${word(description, 'media')} 9 UDP/TLS/RTP/SAVPF ${types.map((type) => word(type, 'id')).join(' ')}`, 'c=IN IP4 0.0.0.0', `a=mid:${word(part, 'name')}`,
    `a=${sends ? (hears ? 'sendrecv' : 'sendonly') : hears ? 'recvonly' : 'inactive'}`, 'a=rtcp-mux',
    `a=ice-ufrag:${word(transport, 'ufrag')}`, `a=ice-pwd:${word(transport, 'pwd')}`,
    `a=fingerprint:${word(print, 'hash')} ${(print.textContent ?? '').trim()}`, `a=setup:${word(print, 'setup')}`];
  for (const type of types) {
    const id = word(type, 'id'), channels = word(type, 'channels');
    lines.push(`a=rtpmap:${id} ${word(type, 'name')}/${word(type, 'clockrate')}${channels && channels !== '1' ? `/${channels}` : ''}`);
    const given = [...type.getElementsByTagNameNS(RTP, 'parameter')].map((each) => [word(each, 'name'), word(each, 'value')].filter(Boolean).join('='));
    if (given.length) lines.push(`a=fmtp:${id} ${given.join(';')}`);
    for (const each of type.getElementsByTagNameNS(FEEDBACK, 'rtcp-fb')) lines.push(`a=rtcp-fb:${id} ${[word(each, 'type'), word(each, 'subtype')].filter(Boolean).join(' ')}`);
  }
  for (const each of description.getElementsByTagNameNS(EXTENSIONS, 'rtp-hdrext')) lines.push(`a=extmap:${word(each, 'id')} ${word(each, 'uri')}`);
  return lines;
}

/**
 * Returns the transports for an ICE restart (XEP-0166 `transport-replace`), with the candidates gathered so far.
 * @param {string} sdp
 */
export function transports(sdp) {
  const [head, ...media] = sdp.split(/\r\n(?=m=)/);
  return media.map((section) => {
    const one = first(section, head), made = transport(one);
    made.append(...all(section, 'candidate').filter((line) => line.includes(' udp ')).map(way));
    return xml('content', JINGLE, {creator: 'initiator', name: one('mid')}, made);
  });
}

/**
 * Applies the peer's new ICE parameters to its SDP. All contents share one transport (BUNDLE).
 * @param {string} sdp
 * @param {Element} jingle
 */
export function applyIceRestart(sdp, jingle) {
  const ice = jingle.getElementsByTagNameNS(ICE, 'transport')[0], dtls = ice.getElementsByTagNameNS(DTLS, 'fingerprint')[0];
  /** @type {Record<string, string>} */
  const now = {'ice-ufrag': word(ice, 'ufrag'), 'ice-pwd': word(ice, 'pwd'), setup: word(dtls, 'setup')};
  return sdp.split('\r\n').filter((line) => !/^a=(candidate:|end-of-candidates)/.test(line))
    .map((line) => line.replace(/^a=(ice-ufrag|ice-pwd|setup):.*/, (_, name) => `a=${name}:${now[name]}`)).join('\r\n');
}

/**
 * Converts a local ICE candidate to Jingle (XEP-0176).
 * @param {RTCIceCandidate} found
 */
export const candidate = (found) => xml('content', JINGLE, {creator: 'initiator', name: found.sdpMid},
  xml('transport', ICE, {ufrag: found.usernameFragment}, way(found.candidate.replace(/^candidate:/, ''))));

/** @param {string} line an SDP candidate */
function way(line) {
  const [foundation, component, protocol, priority, ip, port, , type, ...more] = line.split(' ');
  /** @param {string} name */
  const after = (name) => (more.includes(name) ? more[more.indexOf(name) + 1] : null);
  return xml('candidate', ICE, {foundation, component, protocol: protocol.toLowerCase(), priority, ip, port, type, generation: 0, id: crypto.randomUUID(),
    'rel-addr': after('raddr'), 'rel-port': after('rport')});
}

/**
 * Returns the ICE candidates in a peer's Jingle element.
 * @param {Element} jingle
 * @returns {RTCIceCandidateInit[]}
 */
export const candidates = (jingle) =>
  [...jingle.getElementsByTagNameNS(ICE, 'candidate')].map((each) => ({
    sdpMid: each.closest('content')?.getAttribute('name') ?? '0',
    candidate: `candidate:${['foundation', 'component', 'protocol', 'priority', 'ip', 'port'].map((name) => word(each, name)).join(' ')} typ ${word(each, 'type')}`
      + (each.hasAttribute('rel-addr') ? ` raddr ${word(each, 'rel-addr')} rport ${word(each, 'rel-port')}` : ''),
  }));
