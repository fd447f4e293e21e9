// The page for the certificates that the nodes present: their names, issuers, expiry and uses.
import {el} from '../../shared/dom.js';
import {emptyState, statusBadge} from '../../shared/components.js';
import {formatDate, formatList, formatSeconds, t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {findingNotice} from '../doctor.js';
import {publishedNames} from '../dashboard/edges.js';
import {uploadCertificate} from './certificate-upload.js';
import {formDialog} from './ui/dialogs.js';
import {button, card, facts, fileName, forAdmins, identifier, showPage, warnings} from './ui/layout.js';
import {loader} from './ui/loader.js';
import {recordTable} from './ui/table.js';

/**
 * @typedef {{node: string, service: 'node' | 'domain' | 'relay', domain?: string, file: string}} Use
 * @typedef {{subject: string, issuer: string, names: string[], validFrom: string, validUntil: string, sha256: string}} Certificate
 */

/** A certificate expires soon within this time or within a quarter of its lifetime, whichever is shorter, as for the alarm. */
const WARNING_MILLIS = 30 * 86_400_000;
const ORDER_TIMEOUT_MILLIS = 600_000;

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const list = loader({signal: view.signal, pollMillis: 30_000, load: loadCertificates,
    render: ({certificates, findings}) => [
      findings.length > 0 && el('ol', {class: 'wrongs'}, ...findings.map((finding, i) => findingNotice(finding, i === 0, []))),
      ...(certificates.length ? certificates.map((each) => certificateCard(each, findings.length > 0)) : [emptyState(t('no-entries'))])]});
  /** @type {ReturnType<typeof loader>} */
  const acme = loader({signal: view.signal, pollMillis: 30_000, load: (query) => query('pki acme status'),
    render: (status) => [status.enabled && acmeCard(status, () => renew().then(acme.refresh).then(list.refresh))]});
  const edges = loader({signal: view.signal, load: async (query) => (await query('edge status')).published,
    render: (published) => [published.length > 0 && card(t('edges'), publishedNames(published))]});
  showPage(view, {title: t('nav.certificates'), lead: t('certificates.lead'), actions: [
    el('a', {class: 'button', href: '#/do/pki/list'}, t('certificates.files')),
    ...forAdmins(button(t('certificate.upload'), () => uploadCertificate(summary).then(list.refresh), 'main'))]},
  list.element, edges.element, acme.element);
}

/**
 * Adds the doctor's findings, because only the doctor tests the certificates under the names that DNS publishes.
 * @param {import('../api.js').Query} query
 * @returns {Promise<{certificates: (Certificate & {uses: Use[], problems?: string[]})[], findings: import('../doctor.js').Finding[]}>}
 */
async function loadCertificates(query) {
  const [usage, report] = await Promise.all([query('pki usage'), /** @type {Promise<import('../doctor.js').Report | null>} */ (query('xmpp doctor').catch(() => null))]);
  return {...usage, findings: (report?.findings ?? []).filter(({layer}) => layer === 'certificate')};
}

/**
 * @param {{directory: string, wanted: string[], renewal?: string, problem?: string}} status the result of `pki acme status`
 * @param {() => unknown} onRenew
 */
const acmeCard = ({directory, wanted, renewal, problem}, onRenew) => card(t('acme'),
  facts([t('acme.directory'), identifier(directory)], [t('certificate.names'), identifier(wanted.join(', '))], [t('acme.renewal'), renewal ? formatDate(renewal) : null]),
  warnings(problem ? [problem] : []),
  ...forAdmins(el('div', {class: 'actions'}, button(t('acme.renew'), onRenew, 'little'))));

const renew = () => formDialog({title: t('acme.renew'), submit: t('acme.renew'), success: t('certificate.installed'),
  parts: [el('p', {}, t('acme.renew.effect'))], run: () => execute('pki acme renew', {}, ORDER_TIMEOUT_MILLIS)});

/**
 * @param {Certificate} certificate
 * @param {boolean} isInDoubt whether it may be unusable although it has not expired
 */
function validity({validFrom, validUntil}, isInDoubt) {
  const start = Date.parse(validFrom), end = Date.parse(validUntil), left = end - Date.now();
  if (left <= 0) return statusBadge('stop', t('certificate.expired'));
  if (start > Date.now()) return statusBadge('stop', t('certificate.future'));
  return statusBadge(left < Math.min(WARNING_MILLIS, (end - start) / 4) ? 'care' : isInDoubt ? 'rest' : 'well', t('certificate.expires', {time: formatSeconds(left / 1000)}));
}

/** @param {Certificate & {problems?: string[]}} certificate */
const summary = (certificate, isInDoubt = false) => [
  el('ul', {class: 'names', 'aria-label': t('certificate.names')}, ...certificate.names.map((name) => el('li', {class: 'badge'}, identifier(name)))),
  facts([t('certificate.issuer'), certificate.issuer === certificate.subject ? statusBadge('care', t('certificate.self-signed')) : identifier(certificate.issuer)],
    [t('certificate.from'), formatDate(certificate.validFrom)], [t('certificate.until'), formatDate(certificate.validUntil)], [t('state'), validity(certificate, isInDoubt || Boolean(certificate.problems?.length))])];

/**
 * @param {Certificate & {uses: Use[], problems?: string[]}} certificate
 * @param {boolean} isInDoubt whether the doctor has found a problem with any certificate
 */
function certificateCard(certificate, isInDoubt) {
  /** @type {Map<string, Use[]>} The uses that differ only in their node. */
  const groups = new Map();
  for (const use of certificate.uses) {
    const key = JSON.stringify([use.service, use.domain, use.file.split('/').at(-1)]);
    groups.set(key, [...groups.get(key) ?? [], use]);
  }
  return el('section', {class: 'card certificate'},
    el('div', {class: 'stack'}, el('h2', {}, identifier(certificate.subject || certificate.names[0])), ...summary(certificate, isInDoubt)),
    el('div', {class: 'stack'},
      recordTable({label: t('certificate.uses'), columns: [
        {name: t('certificate.uses'), cell: ([use]) => t(`certificate.use.${use.service}`, {domain: use.domain ?? ''})},
        {name: t('nodes'), cell: (uses) => formatList(uses.map((use) => use.node))},
        {name: t('file'), cell: ([use]) => fileName(use.file)}]}, [...groups.values()]),
      el('p', {class: 'fingerprint soft'}, identifier(`SHA-256 ${certificate.sha256}`))),
    warnings(certificate.problems ?? []));
}
