// Converts between SDP and Jingle (XEP-0166, 0167, 0176, 0293, 0294, 0320, 0338, 0339).
import {xml} from './xmpp.js';

export const JINGLE = 'urn:xmpp:jingle:1';
const RTP = 'urn:xmpp:jingle:apps:rtp:1';
const FEEDBACK = 'urn:xmpp:jingle:apps:rtp:rtcp-fb:0';
const EXTENSIONS = 'urn:xmpp:jingle:apps:rtp:rtp-hdrext:0';
const ICE = 'urn:xmpp:jingle:transports:ice-udp:1';
const DTLS = 'urn:xmpp:jingle:apps:dtls:0';
const GROUP = 'urn:xmpp:jingle:apps:grouping:0';
const SYNCHRONIZATION_SOURCES = 'urn:xmpp:jingle:apps:rtp:ssma:0';
const SENDERS = {sendrecv: 'both', sendonly: 'initiator', recvonly: 'responder', inactive: 'none'};
/** Received values are copied into SDP tokens and lines, so they must not contain separators. */
const SDP_TOKEN = /^[\x21-\x7e]+$/;
const SDP_LINE = /^[\x20-\x7e]*$/;

/**
 * @param {string} section
 * @param {string} name
 * @returns {string[]} the values of all attributes of this name
 */
const attributeValues = (section, name) => section.split('\r\n').filter((line) => line.startsWith(`a=${name}:`)).map((line) => line.slice(name.length + 3));

/**
 * Returns a lookup of attributes in a media section, with the session level as the fallback.
 * @param {string} section
 * @param {string} head
 */
const attributeLookup = (section, head) => (/** @type {string} */ name) => attributeValues(section, name)[0] ?? attributeValues(head, name)[0] ?? '';

/**
 * Converts SDP to one content element per media section, plus their group.
 * @param {string} sdp
 * @param {boolean} initiates whether the SDP is the initiator's
 */
export function toJingle(sdp, initiates) {
  const [head, ...media] = sdp.split(/\r\n(?=m=)/);
  const contents = media.map((section) => content(section, head, initiates));
  const names = attributeValues(head, 'group').find((group) => group.startsWith('BUNDLE '))?.split(' ').slice(1) ?? [];
  return [...contents, xml('group', GROUP, {semantics: 'BUNDLE'}, ...names.map((name) => xml('content', GROUP, {name})))];
}

/**
 * @param {string} section
 * @param {string} head
 * @param {boolean} initiates
 */
function content(section, head, initiates) {
  const [kind, , , ...formats] = section.slice(2, section.indexOf('\r\n')).split(' ');
  const attribute = attributeLookup(section, head);
  const description = xml('description', RTP, {media: kind});
  for (const id of formats) {
    const [name, clockrate, channels] = (attributeValues(section, 'rtpmap').find((line) => line.startsWith(`${id} `))?.slice(id.length + 1) ?? '').split('/');
    if (!name) continue;
    const type = xml('payload-type', RTP, {id, name, clockrate, channels});
    for (const line of attributeValues(section, 'fmtp')) {
      if (!line.startsWith(`${id} `)) continue;
      for (const part of line.slice(id.length + 1).split(';')) {
        const at = part.indexOf('=');
        type.append(xml('parameter', RTP, {name: at < 0 ? '' : part.slice(0, at).trim(), value: part.slice(at + 1).trim()}));
      }
    }
    for (const line of attributeValues(section, 'rtcp-fb')) {
      const [of, feedbackType, subtype] = line.split(' ');
      if (of === id) type.append(xml('rtcp-fb', FEEDBACK, {type: feedbackType, subtype}));
    }
    description.append(type);
  }
  for (const line of attributeValues(section, 'extmap')) {
    const [id, uri] = line.split(' ');
    description.append(xml('rtp-hdrext', EXTENSIONS, {id: id.split('/')[0], uri}));
  }
  // The sections share payload types, so a receiver tells their streams apart by these identifiers.
  for (const line of attributeValues(section, 'ssrc')) {
    const [, ssrc, value] = /^(\d+) cname:(\S+)$/.exec(line) ?? [];
    if (ssrc) description.append(xml('source', SYNCHRONIZATION_SOURCES, {ssrc}, xml('parameter', SYNCHRONIZATION_SOURCES, {name: 'cname', value})));
  }
  for (const line of attributeValues(section, 'ssrc-group')) {
    const [semantics, ...members] = line.split(' ');
    description.append(xml('ssrc-group', SYNCHRONIZATION_SOURCES, {semantics}, ...members.map((ssrc) => xml('source', SYNCHRONIZATION_SOURCES, {ssrc}))));
  }
  description.append(xml('rtcp-mux', RTP));
  const direction = /** @type {(keyof typeof SENDERS)[]} */ (Object.keys(SENDERS)).find((each) => section.includes(`\r\na=${each}`)) ?? 'sendrecv';
  const own = initiates ? SENDERS[direction] : {initiator: 'responder', responder: 'initiator', both: 'both', none: 'none'}[SENDERS[direction]];
  return xml('content', JINGLE, {creator: 'initiator', name: attribute('mid'), senders: own}, description, transport(attribute));
}

/** @param {(name: string) => string} attribute looks up an SDP attribute */
function transport(attribute) {
  const [hash, fingerprint] = attribute('fingerprint').split(' ');
  return xml('transport', ICE, {ufrag: attribute('ice-ufrag'), pwd: attribute('ice-pwd')}, xml('fingerprint', DTLS, {hash, setup: attribute('setup')}, fingerprint ?? ''));
}

/**
 * @param {Element} of
 * @param {string} name
 */
function tokenAttribute(of, name) {
  const value = of.getAttribute(name) ?? '';
  if (value && !SDP_TOKEN.test(value)) throw new Error(`the attribute ${name} is not a valid SDP token`);
  return value;
}

/**
 * @param {Element} jingle
 * @param {boolean} initiates whether the initiator sent it
 */
export function toSdp(jingle, initiates) {
  const contents = [...jingle.children].filter((each) => each.localName === 'content');
  const lines = ['v=0', 'o=- 1 2 IN IP4 127.0.0.1', 's=-', 't=0 0', `a=group:BUNDLE ${contents.map((each) => tokenAttribute(each, 'name')).join(' ')}`, 'a=ice-options:trickle'];
  for (const each of contents) lines.push(...section(each, initiates));
  if (!lines.every((line) => SDP_LINE.test(line))) throw new Error('the session description contains invalid characters');
  return `${lines.join('\r\n')}\r\n`;
}

/**
 * @param {Element} part
 * @param {boolean} initiates
 */
function section(part, initiates) {
  const description = part.getElementsByTagNameNS(RTP, 'description')[0];
  const transport = part.getElementsByTagNameNS(ICE, 'transport')[0];
  const fingerprint = transport.getElementsByTagNameNS(DTLS, 'fingerprint')[0];
  const types = [...description.getElementsByTagNameNS(RTP, 'payload-type')];
  const senders = tokenAttribute(part, 'senders') || 'both';
  const sends = senders === 'both' || senders === (initiates ? 'initiator' : 'responder');
  const receives = senders === 'both' || senders === (initiates ? 'responder' : 'initiator');
  const lines = [
    `m=${tokenAttribute(description, 'media')} 9 UDP/TLS/RTP/SAVPF ${types.map((type) => tokenAttribute(type, 'id')).join(' ')}`, 'c=IN IP4 0.0.0.0', `a=mid:${tokenAttribute(part, 'name')}`,
    `a=${sends ? (receives ? 'sendrecv' : 'sendonly') : receives ? 'recvonly' : 'inactive'}`, 'a=rtcp-mux',
    `a=ice-ufrag:${tokenAttribute(transport, 'ufrag')}`, `a=ice-pwd:${tokenAttribute(transport, 'pwd')}`,
    `a=fingerprint:${tokenAttribute(fingerprint, 'hash')} ${(fingerprint.textContent ?? '').trim()}`, `a=setup:${tokenAttribute(fingerprint, 'setup')}`];
  for (const type of types) {
    const id = tokenAttribute(type, 'id'), channels = tokenAttribute(type, 'channels');
    lines.push(`a=rtpmap:${id} ${tokenAttribute(type, 'name')}/${tokenAttribute(type, 'clockrate')}${channels && channels !== '1' ? `/${channels}` : ''}`);
    const parameters = [...type.getElementsByTagNameNS(RTP, 'parameter')].map((each) => [tokenAttribute(each, 'name'), tokenAttribute(each, 'value')].filter(Boolean).join('='));
    if (parameters.length) lines.push(`a=fmtp:${id} ${parameters.join(';')}`);
    for (const each of type.getElementsByTagNameNS(FEEDBACK, 'rtcp-fb')) lines.push(`a=rtcp-fb:${id} ${[tokenAttribute(each, 'type'), tokenAttribute(each, 'subtype')].filter(Boolean).join(' ')}`);
  }
  for (const each of description.getElementsByTagNameNS(EXTENSIONS, 'rtp-hdrext')) lines.push(`a=extmap:${tokenAttribute(each, 'id')} ${tokenAttribute(each, 'uri')}`);
  for (const each of [...description.children].filter(({namespaceURI}) => namespaceURI === SYNCHRONIZATION_SOURCES)) {
    const [parameter] = each.children;
    if (each.localName === 'ssrc-group') lines.push(`a=ssrc-group:${tokenAttribute(each, 'semantics')} ${[...each.children].map((member) => tokenAttribute(member, 'ssrc')).join(' ')}`);
    else if (parameter) lines.push(`a=ssrc:${tokenAttribute(each, 'ssrc')} cname:${tokenAttribute(parameter, 'value')}`);
  }
  return lines;
}

/**
 * Returns the transports for an ICE restart (XEP-0166 `transport-replace`), with the candidates gathered so far.
 * @param {string} sdp
 */
export function transports(sdp) {
  const [head, ...media] = sdp.split(/\r\n(?=m=)/);
  return media.map((section) => {
    const attribute = attributeLookup(section, head), element = transport(attribute);
    element.append(...attributeValues(section, 'candidate').filter((line) => / udp /i.test(line)).map(candidateElement));
    return xml('content', JINGLE, {creator: 'initiator', name: attribute('mid')}, element);
  });
}

/**
 * Returns whether a Jingle element has other ICE credentials than the peer's SDP.
 * @param {string} sdp
 * @param {Element} jingle
 */
export const isIceRestart = (sdp, jingle) => attributeValues(sdp, 'ice-ufrag')[0] !== jingle.getElementsByTagNameNS(ICE, 'transport')[0].getAttribute('ufrag');

/**
 * Applies the peer's new ICE parameters to its SDP. All contents share one transport (BUNDLE).
 * @param {string} sdp
 * @param {Element} jingle
 */
export function applyIceRestart(sdp, jingle) {
  const ice = jingle.getElementsByTagNameNS(ICE, 'transport')[0], dtls = ice.getElementsByTagNameNS(DTLS, 'fingerprint')[0];
  /** @type {Record<string, string>} */
  const replacements = {'ice-ufrag': tokenAttribute(ice, 'ufrag'), 'ice-pwd': tokenAttribute(ice, 'pwd'), setup: tokenAttribute(dtls, 'setup')};
  return sdp.split('\r\n').filter((line) => !/^a=(candidate:|end-of-candidates)/.test(line))
    .map((line) => line.replace(/^a=(ice-ufrag|ice-pwd|setup):.*/, (_, name) => `a=${name}:${replacements[name]}`)).join('\r\n');
}

/**
 * Converts a local ICE candidate to Jingle (XEP-0176).
 * @param {RTCIceCandidate} found
 */
export const candidate = (found) => xml('content', JINGLE, {creator: 'initiator', name: found.sdpMid},
  xml('transport', ICE, {ufrag: found.usernameFragment}, candidateElement(found.candidate.replace(/^candidate:/, ''))));

/** @param {string} line an SDP candidate */
function candidateElement(line) {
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
    candidate: `candidate:${['foundation', 'component', 'protocol', 'priority', 'ip', 'port'].map((name) => tokenAttribute(each, name)).join(' ')} typ ${tokenAttribute(each, 'type')}`
      + (each.hasAttribute('rel-addr') ? ` raddr ${tokenAttribute(each, 'rel-addr')} rport ${tokenAttribute(each, 'rel-port')}` : ''),
  }));
