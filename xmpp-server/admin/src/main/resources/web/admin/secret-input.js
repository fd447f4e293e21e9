// Helps with the entry of a new password, passphrase or secret.
import {t} from '../shared/i18n.js';

/** Letters and digits that cannot be confused. There are 32, so every one is equally likely. */
const ALPHABET = 'abcdefghijkmnpqrstuvwxyz23456789';
const GROUPS = 4, GROUP_LENGTH = 5;

export const generateSecret = () => Array.from({length: GROUPS}, () =>
  Array.from(crypto.getRandomValues(new Uint8Array(GROUP_LENGTH)), (byte) => ALPHABET[byte % ALPHABET.length]).join('')).join('-');

/**
 * Keeps a form from being submitted until both fields have the same value.
 * @param {HTMLInputElement} first
 * @param {HTMLInputElement} repetition
 */
export function requireSame(first, repetition) {
  const compare = () => repetition.setCustomValidity(first.value === repetition.value ? '' : t('passphrase.differs'));
  for (const input of [first, repetition]) input.addEventListener('input', compare);
}
