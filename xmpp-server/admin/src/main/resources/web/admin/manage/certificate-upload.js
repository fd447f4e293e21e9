// The dialog that installs a key and a certificate. It shows the certificate's contents before anything changes.
import {el, fill} from '../../shared/dom.js';
import {t} from '../../shared/i18n.js';
import {ApiError, execute, fileContent, read} from '../api.js';
import {formDialog} from './ui/dialogs.js';
import {checkbox, fileField, selectField} from './ui/fields.js';
import {errorNotice} from './ui/layout.js';

/** @param {(certificate: import('./certificates.js').Certificate) => import('./ui/layout.js').Part[]} describe */
export function uploadCertificate(describe) {
  const target = selectField(t('certificate.target'), [['xmpp certs', t('certificate.target.node')], ['turn certs', t('certificate.target.relay')]], t('certificate.target.hint'));
  const certificate = fileField(t('certificate'), {required: true, onchange: inspect});
  const key = fileField(t('certificate.key'), {required: true});
  const bundle = fileField(t('certificate.bundle'), {}, t('certificate.bundle.hint'));
  const force = checkbox(t('certificate.force'));
  const preview = el('div', {class: 'stack preview', 'aria-live': 'polite'});
  force.element.hidden = true;

  // Without this list, the other two targets are still available.
  read((query) => query('xmpp multi_domain list')).then(({data: {domains}}) => target.input.append(...domains.map((/** @type {{domain: string}} */ {domain}) =>
    el('option', {value: 'xmpp multi_domain add', 'data-domain': domain}, t('certificate.target.domain', {domain})))), () => {});

  async function inspect() {
    const file = certificate.input.files?.[0];
    fill(preview);
    if (!file) return;
    let parts;
    try {
      const {objects} = await execute('pki inspect', {file: await fileContent(file)});
      parts = objects[0]?.validUntil ? describe(objects[0]) : [];
    } catch (error) {
      parts = [errorNotice(t('import.unusable'), error, t('load.no-response'))];
    }
    if (file === certificate.input.files?.[0]) fill(preview, ...parts);
  }

  async function run() {
    /** @param {{input: HTMLInputElement}} field */
    const content = ({input}) => input.files?.[0] && fileContent(input.files[0]);
    try {
      return await execute(target.input.value, {domain: target.input.selectedOptions[0].dataset.domain, force: force.input.checked,
        'key-file': await content(key), 'crt-file': await content(certificate), 'crt-bundle': await content(bundle)});
    } catch (error) {
      // The option appears only after the node has said why clients would refuse the certificate.
      if (error instanceof ApiError && error.message.includes('--force')) force.element.hidden = false;
      throw error;
    }
  }

  return formDialog({title: t('certificate.upload'), submit: t('certificate.install'), success: t('certificate.installed'), run, force,
    parts: [target.element, certificate.element, preview, key.element, bundle.element, force.element]});
}
